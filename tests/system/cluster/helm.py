"""Installs the chart and runs a first job."""

from tests.system.cluster.kubectl import IMAGE, ROOT, SYSTEM, apply, container, get, kubectl, run, wait
from tests.system.cluster.own_nodes import STATE, offer_disk

DEPLOYMENTS = "vcsched-scheduler", "vcsched-controllers"

ALL_REDUCE = """
import os, socket, time
rank, size = int(os.environ["RANK"]), int(os.environ["WORLD_SIZE"])
address = os.environ["MASTER_ADDR"], int(os.environ["MASTER_PORT"])
if rank == 0:
    server = socket.create_server(("", address[1]))
    workers = [server.accept()[0] for _ in range(size - 1)]
    total = sum(int(worker.recv(9)) for worker in workers)
    for worker in workers:
        worker.sendall(b"%d" % total)
else:
    while True:
        try:
            master = socket.create_connection(address, 5)
            break
        except OSError:
            time.sleep(1)
    master.settimeout(None)
    master.sendall(b"%d" % rank)
    total = int(master.recv(9))
hosts = open("/etc/volcano/worker.host").read().split()
print(f"rank {rank} of {size}: sum {total}, {len(hosts)} workers")
"""


def helm(*arguments, **options):
    return run("helm", "-n", SYSTEM, *arguments, **options)


def install(*flags, checkout=ROOT, image=IMAGE):
    if STATE:
        offer_disk()
    name, _, tag = image.rpartition(":")
    values = f"basic.scheduler_image_name={name},basic.image_tag_version={tag},custom.cluster_size=small"
    helm("install", "vcsched", checkout / "deploy/chart", "--set-string", values, "--wait", "--timeout=5m", *flags)


def vcjob(name, work):
    template = {"spec": {"restartPolicy": "Never", "containers": [work]}}
    tasks = [{"name": task, "replicas": count, "template": template} for task, count in (("master", 1), ("worker", 2))]
    plugins = {"pytorch": ["--master=master", "--worker=worker", "--port=23456"], "svc": []}
    spec = {"schedulerName": "volcano", "minAvailable": 3, "plugins": plugins, "tasks": tasks}
    return {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "metadata": {"name": name}, "spec": spec}


def phase(name):
    return get("vcjob", name).get("status", {}).get("state", {}).get("phase")


def trains(name):
    apply(vcjob(name, container(ALL_REDUCE)))
    wait(lambda: phase(name) == "Completed")
    said = kubectl("logs", "-l", f"volcano.sh/job-name={name}").splitlines()
    assert sorted(said) == [f"rank {rank} of 3: sum 3, 2 workers" for rank in range(3)]
