# Gives each task of an array its own job ID, as Slurm does; scripts name their results after it.
SLURM_JOB_ID=$((SLURM_ARRAY_JOB_ID + JOB_COMPLETION_INDEX)); export SLURM_JOBID="$SLURM_JOB_ID"
