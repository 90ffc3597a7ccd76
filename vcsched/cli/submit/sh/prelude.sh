# Is read by the shell of a script that calls `srun` or `scontrol`, before its first line.

# A login shell has replaced PATH by now, and the script may do so too. Functions would not do: `srun … &` must leave
# srun's own process in $!. An alias is the last resort, since `command -v` then gives no path.
case $PATH in /vcsched/.slurm/bin:*) ;; *) PATH=/vcsched/.slurm/bin:$PATH;; esac
[ -n "${BASH-}" ] || [ -z "$_sets_path" ] || alias srun=/vcsched/.slurm/bin/srun scontrol=/vcsched/.slurm/bin/scontrol
command_not_found_handle() {
  case $1 in srun|scontrol) _called=$1; shift; exec "/vcsched/.slurm/bin/$_called" "$@";; esac
  printf '%s: %s: command not found\n' "$0" "$1" >&2; return 127
}

# All pods must draw the same numbers, as for `--rdzv_id $RANDOM`. Scripts look up the first node only once, so a script
# that `_looks_up` names waits until that has an address. `srun` learns where output goes that nothing captures.
if [ -z "${SLURM_STEP_ID-}" ] && [ "$SLURM_NNODES" != 1 ]; then
  RANDOM=$SLURM_JOB_ID
  [ -z "$_looks_up" ] || SLURMD_NODENAME=${SLURM_NODELIST%[[]*}0 hostname -i >/dev/null || :
  readlink /proc/$$/fd/1 2>/dev/null | cat >/vcsched/.slurm/output
fi
