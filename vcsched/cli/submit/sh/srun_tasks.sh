# Runs this pod's tasks of a step, and exits with the highest of their exit codes.
_step=0; [ ! -s /vcsched/.slurm/next ] || read -r _step </vcsched/.slurm/next; echo $((_step + 1)) >/vcsched/.slurm/next

_repeated() { case $2 in 0) ;; 1) printf ,%s $1;; *) printf ',%s(x%s)' $1 $2;; esac; }
_range() { _n=$1 _list=; while [ $_n -lt $(($1 + $2)) ]; do _list=$_list,$_n _n=$((_n + 1)); done; echo "${_list#,}"; }
_counts=$(_repeated $((_count / _nodes + 1)) $_extra; _repeated $((_count / _nodes)) $((_nodes - _extra)))
_ranks=$(_range $_first_task $_local_count)
export SLURM_NTASKS="$_count" SLURM_NPROCS="$_count" SLURM_STEP_NUM_TASKS="$_count" SLURM_GTIDS="$_ranks" \
  SLURM_TASKS_PER_NODE="${_counts#,}" SLURM_STEP_TASKS_PER_NODE="${_counts#,}" \
  SLURM_STEP_ID="$_step" SLURM_STEPID="$_step" \
  SLURM_STEP_NODELIST="$_step_nodelist" SLURM_STEP_NUM_NODES="$_nodes" SLURM_NODEID="$_step_rank" SLURMD_NODENAME="$_own" \
  HOSTNAME="$_own" SLURM_LAUNCH_NODE_IPADDR="$_job-$_offset" SLURM_SRUN_COMM_HOST="$_job-$_offset"
[ -z "$_per_node" ] || export SLURM_NTASKS_PER_NODE="$_per_node"
[ -z "$_is_mpi" ] || unset SLURM_STEP_ID # or Open MPI looks for Slurm's PMI even for one rank

# Leaves a task the GPUs from a first one on, among those that the container has started with.
_show_gpus() {
  _devices=$(cat /vcsched/.slurm/devices)
  CUDA_VISIBLE_DEVICES=$(_range $1 $2) SLURM_STEP_GPUS=$CUDA_VISIBLE_DEVICES
  [ -z "$_devices" ] || [ $2 = 0 ] || CUDA_VISIBLE_DEVICES=$(echo "$_devices" | cut -d, -f$(($1 + 1))-$(($1 + $2)))
  export CUDA_VISIBLE_DEVICES SLURM_STEP_GPUS
}

# Sets `_path` to the file that a pattern of --output names, and creates it.
_expand() {
  _rest=$1 _path=
  [ "$1" != none ] || _rest=/dev/null
  while [ "${_rest#*%}" != "$_rest" ]; do
    _path=$_path${_rest%%\%*} _rest=${_rest#*%}; _width=${_rest%%[!0-9]*}; _rest=${_rest#"$_width"}
    case $_rest in
      j*) _n=$SLURM_JOB_ID;; J*) _n=$SLURM_JOB_ID.$_step;; s*) _n=$_step;; t*) _n=$SLURM_PROCID;; n*) _n=$_step_rank;;
      A*) _n=${SLURM_ARRAY_JOB_ID-$SLURM_JOB_ID};; a*) _n=$SLURM_ARRAY_TASK_ID;; N*) _n=$_own;; x*) _n=$SLURM_JOB_NAME;;
      u*) _n=$USER;; *) _n=${_rest%"${_rest#?}"};;
    esac
    case $_n in *[!0-9]*|'') ;; *) _n=$(printf "%0${_width}d" $_n);; esac
    _path=$_path$_n _rest=${_rest#?}
  done
  _path=$_path$_rest
  true >>"$_path" || _refuse "\`srun\` cannot write $_path"
}

# Copies a pipe of a task to the output, with the task's rank before each line.
_label() {
  trap '' HUP INT QUIT TERM USR1 USR2
  _n=$((_count - 1))
  while IFS= read -r _line || [ -n "$_line" ]; do printf "%${#_n}d: %s\n" $SLURM_PROCID "$_line"; done <$1
}

_task() {
  if [ $_gpus_per_task != 0 ]; then
    _show_gpus $((_gpus_per_task * (SLURM_LOCALID / _tasks_per_gpu))) $_gpus_per_task
  elif [ $_gpus != 0 ]; then
    _show_gpus 0 $_step_gpus
  fi
  [ -z "$_labels" ] || exec >$_pipe.out 2>$_pipe.err
  if [ -n "$_input" ]; then exec <$_input; else exec <&5; fi
  exec "$@" 5<&-
}

# As in Slurm, each task reads all of the input.
_input=; exec 5<&0
if [ $_local_count != 1 ] && { [ -p /dev/stdin ] || [ -f /dev/stdin ]; }; then
  _input=/vcsched/.slurm/$$.in; cat >$_input
fi
# A shell starts background commands with INT and QUIT ignored; GNU `env` undoes that.
_command=$1
! env --default-signal=INT true 2>/dev/null || set -- env --default-signal=INT,QUIT "$@"

# The launcher sends ALRM for --signal, which Slurm gives to all processes of the tasks.
_signal_tasks() { _found=; _find; kill -$1 $_found; }
trap '_again=1; _signal_tasks $_warning 2>/dev/null' ALRM
_pids='' _helpers=''
export SLURM_LOCALID=0 SLURM_PROCID
exec 6>&1 7>&2
while [ $SLURM_LOCALID -lt $_local_count ]; do
  SLURM_PROCID=$((_first_task + SLURM_LOCALID)) _pipe=/vcsched/.slurm/$$.$SLURM_LOCALID
  [ -z "$_out" ] || { _expand "$_out"; exec >>"$_path" 2>&1; }
  [ -z "$_err" ] || { _expand "$_err"; exec 2>>"$_path"; }
  if [ -n "$_labels" ]; then
    mkfifo $_pipe.out $_pipe.err || _refuse "\`srun --label\` needs mkfifo in the image"
    _label $_pipe.out 6>&- 7>&- & _helpers="$_helpers $!"
    _label $_pipe.err >&2 6>&- 7>&- & _helpers="$_helpers $!"
  fi
  _task "$@" 6>&- 7>&- & _pids="$_pids $!"
  exec >&6 2>&7
  SLURM_LOCALID=$((SLURM_LOCALID + 1))
done
# shellcheck disable=SC2064 # each trap gets the name of its own signal
for _signal in HUP INT QUIT TERM USR1 USR2; do trap "_again=1 _kills=; kill -$_signal \$_pids" $_signal; done
exec 2>/dev/null

_worst=0
_collect() {
  _status=
  while _wait $1; [ -n "$_again" ] && [ $_status -gt 128 ]; do :; done
  [ $_status -le $_worst ] || _worst=$_status
}
# A POSIX shell cannot wait for whichever task ends first, so --kill-on-bad-exit polls. A signal ends that: tasks that
# were asked to stop need time to save their work.
while [ -n "$_kills" ] && [ $_local_count -gt 1 ]; do
  _left=
  for _pid in $_pids; do if _is_alive $_pid; then _left="$_left $_pid"; else _collect $_pid; fi; done
  _pids=$_left
  [ -n "$_pids" ] || break
  [ $_worst = 0 ] || [ -z "$_kills" ] || { _signal_tasks KILL; _pids=; break; }
  sleep 0.5 || sleep 1
done
for _pid in $_pids; do _collect $_pid; done
_finish $_helpers

# A script that ends well although its last step has not started its program has done nothing.
case $_worst in
  126|127) printf 'vcsched: %s\n' "\`srun $_command\` could not start its program (exit code $_worst)";;
esac >/vcsched/.slurm/unstarted
[ $_worst = 0 ] || printf 'srun: a task on %s has exited with code %s\n' "$_own" $_worst >&7
[ $_worst != 0 ] || [ -z "$_loop" ] || : >$_outcome
exit $_worst
