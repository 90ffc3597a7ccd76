"""A pod as the controllers receive it."""

import json


def version(number, uid="u", **fields):
    return {"metadata": {"name": "x", "namespace": "n", "uid": uid, "resourceVersion": str(number)}, **fields}


def raw_pod(number, **status):
    owner = {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "name": "j", "uid": "ju", "controller": True}
    pod = version(number, spec={"containers": [{"name": "z"}, {"name": "a"}]}, status=status)
    pod["metadata"] |= {"name": "j-w-0", "ownerReferences": [owner], "annotations": {"volcano.sh/task-spec": "w"}}
    return json.dumps(pod).encode()
