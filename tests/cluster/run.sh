#!/bin/bash
# run.sh [arguments for pytest...]: what `make cluster-test` does. README.md here names the variables.
set -euo pipefail
cd "$(dirname "$0")/../.."
nodes=tests/cluster/nodes
pytest=(.venv/bin/pytest tests/cluster --timeout 900 --durations 0 --durations-min 1 "$@")
[ -z "${PROGRAMS:-}" ] || PATH=$(realpath "$PROGRAMS"):$PATH
for program in kubectl helm; do
    command -v $program >/dev/null || { echo "$program is missing; see tests/cluster/README.md" >&2; exit 2; }
done

# Only a kubeconfig that was named for this purpose is used, never the one of the environment.
if [ -n "${CLUSTER:-}" ]; then
    KUBECONFIG=$(realpath -e "$CLUSTER")
    export KUBECONFIG
    if [ -z "${IMAGE:-}" ]; then
        context=$(kubectl config current-context)
        [[ $context == kind-* ]] || { echo "$context is no kind cluster: push the image and give IMAGE=" >&2; exit 2; }
        IMAGE=localhost/vcsched:test
        docker build -f deploy/Dockerfile --build-arg COMPILE="${COMPILE:-0}" -t $IMAGE .
        kind load docker-image --name "${context#kind-}" $IMAGE
    fi
    VCSCHED_TEST_IMAGE=$IMAGE exec "${pytest[@]}"
fi

(. $nodes/lib.sh && check_machine)
work=${WORK:-build/cluster}
state=$work/state
$nodes/image.sh "$work"
[ ! -e "$state" ] || { $nodes/down.sh "$state" && rm -rf "$state"; }
trap '$nodes/down.sh "$state"' EXIT
$nodes/up.sh "$(dirname "$(command -v kubelet)")" "$state" 2
$nodes/load.sh "$state" "$work/vcsched.tar"
VCSCHED_TEST_IMAGE=localhost/vcsched:test $nodes/in.sh "$state" "${pytest[@]}"
