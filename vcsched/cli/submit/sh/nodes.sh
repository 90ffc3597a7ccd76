# Gives a script for Slurm its nodes. Each of the `_pods` is one, and has the pod's host name: `_job` and the index.
# A task of an array is the only node of its own job.
_offset=0 _rank=$JOB_COMPLETION_INDEX _nodelist="$_job-[0-$((_pods - 1))]" _domain=$_job
[ "$_pods" != 1 ] || _offset=$_rank _rank=0 _nodelist=$_job-$_offset
export SLURM_JOB_NODELIST="$_nodelist" SLURM_NODELIST="$_nodelist" SLURM_NODEID=$_rank
export SLURMD_NODENAME="$_job-$((_offset + _rank))"
[ -z "$SLURM_PROCID" ] || SLURM_PROCID=$_rank

# Slurm runs a script on the first node only, so one that calls `srun` takes its own name for that of the first node.
[ -z "$_calls_srun" ] || export SLURMD_NODENAME="$_job-$_offset" HOSTNAME="$_job-$_offset"

# The pod's `dnsConfig` makes these names resolve under the usual cluster domain. This does it under any other.
[ "$_pods" = 1 ] || [ ! -r /etc/resolv.conf ] || while read -r _key _value _rest; do
  case "$_key $_value" in search\ *.svc.*) _domain=$_job.$_value;; *) continue;; esac
  case " $_rest " in *" $_domain "*) ;; *) export LOCALDOMAIN="$_domain $_value $_rest";; esac
done </etc/resolv.conf
