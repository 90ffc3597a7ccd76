"""A sweep over learning rates: it submits one job for each, waits for all of them, and prints the best.

    python sweep.py

Each job prints its result as the last line of its output. Results that must outlast the pods belong on a volume.
"""

import json
import uuid

from vcsched.client import Client

RATES = (0.01, 0.1, 0.5, 5.0)

TRAIN = """
import json, sys
rate, weight = float(sys.argv[1]), 0.0
for step in range(20):
    weight -= rate * 2 * (weight - 3)
loss = (weight - 3) ** 2
if loss > 1e6:
    sys.exit("diverged")
print(json.dumps({"loss": loss}))
"""


def main() -> None:
    client = Client()
    labels = {"sweep": uuid.uuid4().hex[:8]}
    print(f"to stop it: vcsched cancel -l sweep={labels['sweep']}")
    jobs = [
        client.submit(["python", "-c", TRAIN, rate], image="python:3.15-slim", cpu="100m", time="10m", labels=labels)
        for rate in RATES
    ]

    losses = {}
    for rate, result in zip(RATES, client.wait_all(jobs, timeout=3600), strict=True):
        if result.succeeded:
            last_line = client.logs(result.job, tail=1)["0"]
            losses[rate] = json.loads(last_line)["loss"]
            print(f"rate {rate}: loss {losses[rate]:.3g}")
            client.cancel(result.job)  # a failed job stays, so that its log can be read
        else:
            print(f"rate {rate}: {result.message}")
    if not losses:
        raise SystemExit("no job has completed")
    print(f"best rate: {min(losses, key=lambda rate: losses[rate])}")


if __name__ == "__main__":
    main()
