"""Small scripts whose output and status must be those under real Slurm. `record.py` has run them there."""

_WHERE = """sh -c 'echo $SLURM_PROCID $SLURMD_NODENAME $SLURM_NODEID $SLURM_LOCALID $SLURM_NNODES \\
  $SLURM_STEP_NODELIST $SLURM_TASKS_PER_NODE gpus=$CUDA_VISIBLE_DEVICES' | sort -n"""
_PLACED = (
    "", "-n1", "-n2", "-n4", "-N2 -n3 -r1", "-N1 -n1 -w t-2", "-w t-2,t-1 -n2", "-w t-1", "-x t-0 -N2 -n2", "-m cyclic",
    "-n12 -O", "-N1 -n1 --gpus=1", "-N2 -n2 --gpus=2", "--gpus-per-task=2", "-N1 -n2 -w t-0 --gres=gpu:2",
    "-N3 -n3 --gres=none", "-N1 -n2 -w t-1 --gpu-bind=per_task:1", "-N1 -n2 -w t-1 --gpu-bind=map_gpu:3,1",
)  # fmt: skip
DIRECTIVES = "-J probe -N3 --ntasks-per-node=2 -c2 --gres=gpu:4"
SCRIPTS = {
    **{f"layout {options}": f"srun {options} {_WHERE}" for options in _PLACED},
    "the script's variables": (
        "printenv SLURM_{NNODES,JOB_NUM_NODES,JOB_NODELIST,NTASKS,NPROCS,NTASKS_PER_NODE,TASKS_PER_NODE,PROCID,NODEID,"
        "LOCALID,GTIDS,CPUS_PER_TASK,CPUS_ON_NODE,JOB_CPUS_PER_NODE,GPUS_ON_NODE,JOB_GPUS} SLURMD_NODENAME "
        "CUDA_VISIBLE_DEVICES ENVIRONMENT; printenv MASTER_ADDR SLURM_STEP_ID SLURM_RESTART_COUNT || echo none"
    ),
    "lines outside srun run once": "echo once >>runs; srun true; cat runs",
    "srun waits for all nodes": "srun sh -c 'sleep 0.$SLURM_NODEID; : >part.$SLURM_PROCID'; ls part.* | wc -l",
    "nothing reads the script": 'echo "run #1" $((1 << 2)); L=sr; "${L}un" -n3 echo task',
    "the script's variables reach the tasks": "export A='a  b' R=$RANDOM; srun -n3 printenv A R | sort -u | wc -l",
    "exported functions": "f() { echo ran; }; export -f f; srun -n3 bash -c f",
    "--export": "export A=1 B=2; srun -n1 -N1 --export=A,C=3 /bin/sh -c 'echo $A-$B-$C'",
    "the directory": "mkdir d; cd d; srun -n3 sh -c 'basename $PWD'; srun -n1 -N1 -D / pwd",
    "umask and limits": "umask 027; ulimit -Sn 700; srun -n3 sh -c 'umask; ulimit -n' | sort",
    "labels": "srun -l -n12 -O echo x | sort; srun -l -n2 printf 'a\\nb' | sort",
    "errors stay apart": "srun -n3 sh -c 'echo out; echo err >&2' 2>/dev/null",
    "long output": "srun -n3 seq 200000 | wc -c",
    "input to all": "seq 3 | srun -n3 -l cat | sort",
    "long input": "seq 300000 | srun -n3 wc -l",
    "input to one": "echo a | srun -n3 -l -i 1 cat",
    "input from a file": "echo a >in; srun -n3 -i in cat; echo b | srun -n3 -i none cat",
    "output files": "echo old >o-0-00; srun -n3 -o 'o-%n-%2t' -e e sh -c 'echo a; echo b >&2'; ls o-*; cat o-* e",
    "appended files": "echo old >o; srun -n2 -o o --open-mode=append echo new; cat o",
    "the highest exit code": "srun -n3 sh -c 'exit $((SLURM_PROCID + 3))'",
    "a signal before an exit code": "srun -n2 sh -c '[ $SLURM_PROCID = 0 ] && kill -USR1 $$; exit 200'",
    "a failed step is the script's matter": "srun -n2 false; echo $?",
    "--kill-on-bad-exit": "srun -n3 -K sh -c '[ $SLURM_PROCID = 0 ] && sleep 1 && exit 3; exec sleep 60'",
    "--wait": "srun -n2 -W1 sh -c '[ $SLURM_PROCID = 0 ] || exec sleep 60'",
    "a missing program": "srun -n1 -N1 absent; echo $?; : >plain; srun -n1 -N1 ./plain",
    "a program in the directory": "printf '#!/bin/sh\\necho ran' >p; chmod +x p; srun -n2 p",
    "a forwarded signal": (
        "srun -n3 bash -c 'trap \"echo got; exit\" USR1; : >up.$SLURM_PROCID; while :; do sleep 0.1 & wait; done' &\n"
        "until [ -e up.0 -a -e up.1 -a -e up.2 ]; do sleep 0.1; done; kill -USR1 $!; wait $! || :"
    ),
    "steps on chosen nodes meet": (
        "mkfifo p; srun -N1 -n1 -w t-1 cat p & srun -N1 -n1 -w t-2 sh -c 'echo $SLURMD_NODENAME >p'; wait"
    ),
    "steps that overlap meet": "mkfifo p; srun -n3 --overlap sh -c '[ $SLURM_PROCID != 1 ] || cat p' & srun -N1 -n1 "
    "-w t-1 --overlap sh -c 'echo met >p'; wait",
    "steps take turns on a node": (
        "for i in 1 2; do srun -N1 -n1 -w t-1 sh -c 'mkdir busy && sleep 0.3 && rmdir busy && echo alone' & done; wait"
    ),
    "steps side by side have other GPUs": (
        "for i in 1 2; do srun -N1 -n1 -w t-1 --exact --gpus=2 sh -c 'echo $CUDA_VISIBLE_DEVICES >>g; "
        "until [ $(wc -l <g) = 2 ]; do sleep 0.1; done' & done; wait; sort g"
    ),
    "steps spread over the nodes": (
        "for i in 1 2 3; do srun -N1 -n1 sh -c 'echo $SLURMD_NODENAME >>n; "
        "until [ $(wc -l <n) = 3 ]; do sleep 0.1; done' & done; wait; sort n"
    ),
    "a step in the background ends with the script": "srun -n3 sleep 60 & sleep 1; echo done",
    "numbers of steps": "for i in 1 2; do srun -n1 -N1 printenv SLURM_STEP_ID; done",
    "lists of nodes": (
        "scontrol show hostnames; scontrol show hostname 'a[01-02,5],b'; scontrol show hostlist t-0,t-1,t-3; "
        "scontrol show job $SLURM_JOB_ID | grep -o -e ' NodeList=.*' -e 'BatchHost.*' -e 'NumTasks=[0-9]*'"
    ),
}  # fmt: skip


def whole(body: str) -> str:
    """Return a script with its directives. Slurm's own messages are not compared."""
    return f"#!/bin/bash\n#SBATCH {DIRECTIVES}\nexec 2>/dev/null\n{body}\n"
