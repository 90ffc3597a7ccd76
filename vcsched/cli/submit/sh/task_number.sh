# Replaces the pod's index with the number of its task. `_spans` has a word FIRST:STEP:COUNT for each part of the list.
for _span in $_spans; do
  _step=${_span#*:} _count=${_span##*:}
  [ "$JOB_COMPLETION_INDEX" -ge $_count ] || break
  JOB_COMPLETION_INDEX=$((JOB_COMPLETION_INDEX - _count))
done
SLURM_ARRAY_TASK_ID=$((${_span%%:*} + JOB_COMPLETION_INDEX * ${_step%:*}))
export SLURM_ARRAY_TASK_ID JOB_COMPLETION_INDEX="$SLURM_ARRAY_TASK_ID"
