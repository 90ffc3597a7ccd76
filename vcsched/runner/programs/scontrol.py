"""`scontrol`: describes the job and its nodes, and sends the job back to its queue."""

import asyncio
import os
import time

from vcsched.runner.pod import FailureError
from vcsched.runner.programs.requests import STOP_S, ask, of_job, print_error, print_lines
from vcsched.runner.session import Session
from vcsched.runner.slurm.notation import compressed, expanded
from vcsched.runner.slurm.times import time_text


@of_job
async def main(session: Session, words: list[str]) -> int:
    is_one_line = bool({"-o", "--oneliner"} & set(words))
    verb, *rest = [word for word in words if not word.startswith("-")] or [""]
    entity, value = (part.strip() for part in " ".join(rest).replace("=", " ", 1).partition(" ")[::2])
    match verb.lower(), entity.lower():
        case "show", "hostname" | "hostnames":
            print_lines(*expanded(value or os.environ.get("SLURM_JOB_NODELIST") or compressed(session.nodes)))
        case "show", "hostlist" | "hostlistsorted":
            names = expanded(value)
            print_lines(compressed(names if entity == "hostlist" else sorted(names, key=lambda n: (len(n), n))))
        case "show", "job" | "jobid" if not value or is_own(session, value):
            print_lines((" " if is_one_line else "\n   ").join(_job(session)))
        case "show", "node" | "nodes" if session.plan.in_first_pod and set(expanded(value)) <= set(session.nodes):
            print_lines(*(_node(session, name) for name in expanded(value) or session.nodes))
        case "show", _:
            print_error(f"scontrol: `{' '.join(words)}` is not supported; a pod knows only its own job and nodes")
            return 1
        case "requeue", _ if is_own(session, value or entity):
            await ask(session, "requeue")
            await asyncio.sleep(STOP_S)
        case _:
            raise FailureError(
                f"`scontrol {' '.join(words)}` is not supported; only `show` and `requeue $SLURM_JOB_ID` are"
            )
    return 0


def is_own(session: Session, job: str) -> bool:
    """Return whether an ID names this job, or this task of an array."""
    return job in (session.job_id, f"{session.slurm.job_id}_{os.environ.get('SLURM_ARRAY_TASK_ID')}")


def _job(session: Session) -> list[str]:
    slurm, script, nodes, limit_s = session.slurm, session.plan.script, session.nodes, session.limit_s
    start, end = (time.strftime("%FT%T", time.localtime(session.started + each)) for each in (0, limit_s))
    return [
        f"JobId={session.job_id} JobName={slurm.name}",
        "JobState=RUNNING",
        f"Requeue={int(slurm.may_restart)} Restarts={session.added.get('SLURM_RESTART_COUNT', 0)} BatchFlag=1",
        f"RunTime={time_text(int(time.time() - session.started))} "
        f"TimeLimit={time_text(limit_s) if limit_s else 'UNLIMITED'}",
        f"StartTime={start} EndTime={end if limit_s else 'Unknown'}",
        f"NodeList={compressed(nodes)}",
        f"BatchHost={nodes[0]}",
        f"NumNodes={len(nodes)} NumCPUs={slurm.cpus * len(nodes)} NumTasks={slurm.tasks}",
        f"Command={os.path.normpath(f'{session.plan.folder}/{script.path}') if script else '(null)'}",
        f"WorkDir={session.directory}",
    ]


def _node(session: Session, name: str) -> str:
    address, slurm = session.addresses[session.nodes.index(name)][0], session.slurm
    gres = f"gpu:{slurm.gpus}" if slurm.gpus else "(null)"
    return f"NodeName={name} CPUTot={slurm.cpus}\n   Gres={gres}\n   NodeAddr={address} NodeHostName={name}\n"
