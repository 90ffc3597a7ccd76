#!/bin/bash
# run.sh [arguments for pytest...]: what `make cluster-test` does. README.md here names the variables.
set -euo pipefail
cd "$(dirname "$0")/../../.."
nodes=tests/system/cluster/nodes
pytest=(.venv/bin/pytest tests/system/cluster --timeout 900 --durations 0 --durations-min 1 "$@")
[ -z "${PROGRAMS:-}" ] || PATH=$(realpath "$PROGRAMS"):$PATH
for program in kubectl helm; do
    command -v $program >/dev/null || { echo "$program is missing; see tests/system/cluster/README.md" >&2; exit 2; }
done

# The release to upgrade from. With IMAGE nothing is built, so its image must be given too.
work=${WORK:-build/cluster}
release=${PREVIOUS:-$(.venv/bin/python -c 'from benchmarks.releases import LAST_RELEASE; print(LAST_RELEASE)')}
[[ -z ${CLUSTER:-} || -z ${IMAGE:-} || -n ${PREVIOUS_IMAGE:-} ]] || release=none
previous=
if [ "$release" != none ]; then
    unpack='import sys, pathlib, benchmarks.baseline as b; print(b.checkout(sys.argv[1], pathlib.Path(sys.argv[2])))'
    previous=$(.venv/bin/python -c "$unpack" "$release" "$work/releases") ||
        { echo "cannot unpack $release: give a checkout of it as PREVIOUS=, or PREVIOUS=none" >&2; exit 2; }
    export VCSCHED_TEST_PREVIOUS=$previous VCSCHED_TEST_PREVIOUS_IMAGE=${PREVIOUS_IMAGE:-localhost/vcsched:previous}
fi

# Only a kubeconfig that was named for this purpose is used, never the one of the environment.
if [ -n "${CLUSTER:-}" ]; then
    KUBECONFIG=$(realpath -e "$CLUSTER")
    export KUBECONFIG
    if [ -z "${IMAGE:-}" ]; then
        context=$(kubectl config current-context)
        [[ $context == kind-* ]] || { echo "$context is no kind cluster: push the image and give IMAGE=" >&2; exit 2; }
        IMAGE=localhost/vcsched:test
        build() {
            docker build -f "$1/deploy/Dockerfile" --build-arg COMPILE="${COMPILE:-0}" -t "$2" "$1"
            kind load docker-image --name "${context#kind-}" "$2"
        }
        build . $IMAGE
        [ -z "$previous" ] || COMPILE=0 build "$previous" "$VCSCHED_TEST_PREVIOUS_IMAGE"
    fi
    VCSCHED_TEST_IMAGE=$IMAGE exec "${pytest[@]}"
fi

(. $nodes/lib.sh && check_machine)
state=$work/state
$nodes/image.sh "$work"
[ -z "$previous" ] || COMPILE=0 CHECKOUT=$previous TAG=previous $nodes/image.sh "$work"
[ ! -e "$state" ] || { $nodes/down.sh "$state" && rm -rf "$state"; }
trap '$nodes/down.sh "$state"' EXIT
$nodes/up.sh "$(dirname "$(command -v kubelet)")" "$state" 2
$nodes/load.sh "$state" "$work/vcsched.tar" ${previous:+"$work/vcsched-previous.tar"}
VCSCHED_TEST_STATE=$state VCSCHED_TEST_IMAGE=localhost/vcsched:test $nodes/in.sh "$state" "${pytest[@]}"
