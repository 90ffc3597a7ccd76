"""`make soak`: some minutes of one world, and a table of what was counted. Exit status 1 if a count is not 0.

python -m tests.system.soak --minutes 10 --seed 7
"""

import argparse
import random
import sys

from tests.system.soak.run import soak


def main() -> int:
    """Read the arguments, run, print."""
    parser = argparse.ArgumentParser(prog="make soak", description=__doc__)
    parser.add_argument("--minutes", type=float, default=10.0)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="default: a new one")
    parser.add_argument("--nodes", type=int, default=8)
    parser.add_argument("--real", action="store_true", help="on a real kube-apiserver and etcd, as `make e2e`")
    asked = parser.parse_args()
    print(f"soak: {asked.minutes:g} minutes, seed {asked.seed}, {asked.nodes} nodes\n", flush=True)
    report = soak(asked.minutes * 60, asked.seed, asked.nodes, real=asked.real)
    print(report)
    print(f"\nsoak: {report.verdict()}")
    return 1 if any(report.counts.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
