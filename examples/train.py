"""A data-parallel PyTorch training on CPUs that goes on from its last checkpoint after any interruption.

With this file on the volume `data`:

    kubectl vcsched submit --image pytorch/pytorch --pods 2 --volume data:/data --workdir /data -- torchrun train.py

Each batch depends only on its step and rank, so an interrupted run ends with the same weights as an undisturbed one.
"""

import argparse
import hashlib
import os
import time
import uuid
from pathlib import Path

import torch
import torch.distributed as dist
from torch import nn


def checkpoints(name: Path) -> list[Path]:
    """Return the files such as checkpoint-00000020.pt for the name checkpoint.pt, with the highest step last."""
    return sorted(name.parent.glob(f"{name.stem}-{'[0-9]' * 8}{name.suffix}"))


def save(state: dict[str, object], name: Path) -> None:
    """Add a whole checkpoint, and keep the two latest. A pod on an unreachable node may still write; with the step in
    the file's name, it replaces no later one."""
    draft = name.with_suffix(f".{uuid.uuid4().hex}")
    with draft.open("wb") as file:
        torch.save(state, file)
        file.flush()
        os.fsync(file.fileno())
    draft.replace(name.with_stem(f"{name.stem}-{state['step']:08}"))
    for old in checkpoints(name)[:-2]:
        old.unlink(missing_ok=True)


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--checkpoint", type=Path, default=Path("checkpoint.pt"))
    parser.add_argument("--steps", type=int, default=300)
    parser.add_argument("--pause", type=float, default=0.0, help="seconds after each step, to imitate a larger model")
    args = parser.parse_args()

    dist.init_process_group("gloo")
    rank, ranks = dist.get_rank(), dist.get_world_size()
    torch.manual_seed(0)
    model = nn.parallel.DistributedDataParallel(nn.Sequential(nn.Linear(16, 64), nn.Tanh(), nn.Linear(64, 1)))
    optimizer = torch.optim.SGD(model.parameters(), lr=0.01, momentum=0.9)
    done = 0
    if (latest := max(checkpoints(args.checkpoint), default=args.checkpoint)).exists():
        state = torch.load(latest)
        model.load_state_dict(state["model"])
        optimizer.load_state_dict(state["optimizer"])
        done = state["step"]
    print(f"starting after step {done}", flush=True)

    for step in range(done + 1, args.steps + 1):
        inputs = torch.randn(32, 16, generator=torch.Generator().manual_seed(step * ranks + rank))
        loss = nn.functional.mse_loss(model(inputs), inputs.sin().sum(dim=1, keepdim=True))
        optimizer.zero_grad()
        loss.backward()
        optimizer.step()
        if rank == 0 and step % 20 == 0:
            save({"model": model.state_dict(), "optimizer": optimizer.state_dict(), "step": step}, args.checkpoint)
            print(f"saved step {step}, loss {loss.item():.4f}", flush=True)
        time.sleep(args.pause)

    weights = nn.utils.parameters_to_vector(model.parameters()).tolist()
    print("weights", hashlib.sha256(repr(weights).encode()).hexdigest(), flush=True)
    dist.destroy_process_group()


if __name__ == "__main__":
    main()
