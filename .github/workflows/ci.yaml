# Checked with actionlint, but not yet run on GitHub. See "Releasing" in CONTRIBUTING.md.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # .ci/run needs Go, and installs Debian's packages as root.
    container:
      image: golang:1.27-trixie
      options: --init --shm-size=1g
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # comparisons with a release read its commit
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # Without this, each run would compile Kubernetes (tests/support/controlplane/build.py).
      - uses: actions/cache@v4
        with:
          path: ~/.cache/vcsched/controlplane
          key: controlplane-${{ hashFiles('tests/support/controlplane/go.sum', 'tests/support/controlplane/build.py') }}
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: bash .ci/run
