# Replaces the pod's index with the number of its task. VCSCHED_ARRAY lists them as FIRST[-LAST[:STEP]], with commas.
IFS=,
for _span in $VCSCHED_ARRAY; do
  _step=1; case $_span in *:*) _step=${_span#*:} _span=${_span%:*};; esac
  _first=${_span%-*} _last=${_span#*-}
  # A leading zero would mean octal.
  _first=${_first#"${_first%%[!0]*}"} _last=${_last#"${_last%%[!0]*}"}
  _count=$(((${_last:-0} - ${_first:-0}) / _step + 1))
  [ "$JOB_COMPLETION_INDEX" -ge $_count ] || break
  JOB_COMPLETION_INDEX=$((JOB_COMPLETION_INDEX - _count))
done
unset IFS
SLURM_ARRAY_TASK_ID=$((${_first:-0} + JOB_COMPLETION_INDEX * _step))
export SLURM_ARRAY_TASK_ID JOB_COMPLETION_INDEX="$SLURM_ARRAY_TASK_ID"
