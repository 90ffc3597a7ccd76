#!/bin/bash
# image.sh OUT [arguments for buildah bud...]: builds deploy/Dockerfile into OUT/vcsched.tar, named localhost/vcsched:test.
# It needs no image registry: the base is made from the machine's apt sources and conda-forge.
# OUT keeps the layers for the next build.
# CHECKOUT=folder TAG=tag builds another source tree into OUT/vcsched-TAG.tar, named localhost/vcsched:TAG.
. "$(dirname "$0")/lib.sh"
[ -n "${OWN_MOUNTS:-}" ] || OWN_MOUNTS=1 exec unshare --mount "$0" "$@"
CHECKOUT=$(realpath "${CHECKOUT:-$HERE/../../../..}") OUT=$(realpath -m "${1:?folder for the image}"); shift
image=localhost/vcsched:${TAG:-test} archive=$OUT/vcsched${TAG:+-$TAG}.tar
mkdir -p "$OUT/tmp"
export TMPDIR=$OUT/tmp
buildah() { command buildah --root "$OUT/storage" --runroot "$OUT/run" --storage-driver overlay "$@"; }

# The build trusts the certificates that this machine trusts, so it reaches the same package index.
trust=/etc/ssl/certs/ca-certificates.crt

# Stands in for Python's slim image: like it, without procps and curl. Debian's Python is too old, so it has conda-forge's.
if ! buildah inspect --type image localhost/base >/dev/null 2>&1; then
    [ -e "$OUT/base.tar" ] || mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io \
        --include=ca-certificates \
        "$(. /etc/os-release; echo "$VERSION_CODENAME")" "$OUT/base.tar" "${APT_SOURCES:-/etc/apt/sources.list.d/debian.sources}"
    [ -e "$OUT/python" ] || micromamba create -q -y -p "$OUT/python" --relocate-prefix /usr/local --always-copy \
        -c conda-forge "python=$(<"$HERE/../../../../.python-version")" pip
    base=$(buildah from scratch)
    buildah add "$base" "$OUT/base.tar" /
    buildah add "$base" "$OUT/python" /usr/local
    buildah config --env PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin --env LANG=C.UTF-8 --env "PIP_CERT=$trust" "$base"
    buildah commit --rm "$base" localhost/base
fi

buildah bud --isolation chroot --pull-never --layers --volume "$trust:$trust:ro" \
    --build-arg BASE=localhost/base --build-arg COMPILE="${COMPILE:-0}" \
    --ignorefile "$CHECKOUT/deploy/Dockerfile.dockerignore" -f "$CHECKOUT/deploy/Dockerfile" \
    -t "$image" "$@" "$CHECKOUT"
rm -f "$archive"
buildah push "$image" "docker-archive:$archive:$image"
