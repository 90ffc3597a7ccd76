# docker build -f deploy/Dockerfile -t vcsched:0.6.0 --build-arg VERSION=0.6.0 \
#     --build-arg REVISION=$(git rev-parse --short HEAD) --build-arg DATE=$(date -u +%FT%TZ) .
#
# Without Docker: buildah bud --ignorefile deploy/Dockerfile.dockerignore -f deploy/Dockerfile, and the same arguments.
#
# --build-arg COMPILE=0 installs plain Python: the build needs no compiler, and sessions are slower.
#
# The base has the Python of .python-version. For a repeatable build, give it with its digest:
#     --build-arg BASE=python:3.14-slim@sha256:DIGEST
ARG BASE=python:3.14-slim

FROM ${BASE} AS build
WORKDIR /src
RUN apt-get update && apt-get install --yes --no-install-recommends patchelf
COPY deploy/requirements.txt deploy/requirements-build.txt ./
RUN python -m venv --without-pip /opt/vcsched \
    && pip --python /opt/vcsched/bin/python install --no-cache-dir --require-hashes -r requirements.txt \
    && pip install --no-cache-dir --require-hashes -r requirements-build.txt
# Of the official client we use the login. Its classes for each API are a third of all that was installed.
RUN cd /opt/vcsched/lib/python3*/site-packages/kubernetes && rm -r aio client/api
ARG COMPILE=1
# mypyc needs a C compiler, and the dependencies beside it to read their types.
RUN if [ "$COMPILE" = 1 ]; then \
        apt-get update && apt-get install --yes --no-install-recommends gcc libc6-dev \
        && pip install --no-cache-dir --require-hashes -r requirements.txt; \
    fi
COPY pyproject.toml setup.py README.md LICENSE ./
COPY vcsched ./vcsched
COPY deploy/first ./deploy/first
COPY deploy/volcano-scheduler.conf deploy/deployment.yaml ./deploy/
COPY deploy/controllers/deployment.yaml ./deploy/controllers/
COPY examples ./examples
# -s strips the symbols, which halves the size of the extension.
RUN VCSCHED_COMPILE=$COMPILE LDFLAGS=-s pip wheel --no-deps --no-build-isolation --wheel-dir /tmp . \
    && pip --python /opt/vcsched/bin/python install --no-deps --no-index /tmp/vcsched-*.whl
# An init container copies this folder into the pods of scripts.
RUN cd / && /opt/vcsched/bin/python -m vcsched.runner.bundle /opt/vcsched-runner

FROM ${BASE}
COPY --from=build /opt/vcsched /opt/vcsched
COPY --from=build /opt/vcsched-runner /opt/vcsched-runner
ARG VERSION
ARG REVISION
ARG DATE
ENV PATH=/opt/vcsched/bin:$PATH PYTHONUNBUFFERED=1 \
    VCSCHED_VERSION=$VERSION VCSCHED_REVISION=$REVISION VCSCHED_DATE=$DATE
USER 1000:1000
# Only arguments follow, as in the image it replaces.
ENTRYPOINT ["vc-scheduler"]
