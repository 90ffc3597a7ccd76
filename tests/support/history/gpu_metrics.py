"""Lines of the GPU exporter's metrics."""

import json

UTIL, ENGINE = "DCGM_FI_DEV_GPU_UTIL", "DCGM_FI_PROF_GR_ENGINE_ACTIVE"


def line(metric, card, name, value, *, is_old=False, **more):
    uuid, namespace, own = ("uuid", "pod_namespace", "pod_name") if is_old else ("UUID", "namespace", "pod")
    labels = {
        "gpu": card,
        uuid: f"GPU-SPACE-{card}",
        "device": f"nvidia{card}",
        "modelName": "NVIDIA H100",
        "Hostname": "n",
    }
    labels |= ({namespace: "SPACE", own: name} if name else {}) | more
    return f"{metric}{{{','.join(f'{key}={json.dumps(str(text))}' for key, text in labels.items())}}} {value}\n"
