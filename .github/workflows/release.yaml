# Checked with actionlint, but not yet run on GitHub. See "Releasing" in CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  checks:
    uses: ./.github/workflows/ci.yaml

  dist:
    runs-on: ubuntu-24.04
    outputs:
      image: ${{ steps.version.outputs.image }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: version
        name: Compare the tag with the version, and name the image
        run: |
          version=$(sed -n 's/^version = "\(.*\)"$/\1/p' pyproject.toml)
          if [[ $GITHUB_REF_NAME != "v$version" ]]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but pyproject.toml has version $version"
            exit 1
          fi
          echo "image=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/vcsched:$version" >> "$GITHUB_OUTPUT"
      - uses: azure/setup-helm@v4
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - name: Let the chart pull that image
        run: |
          sed -i "s|^  image_registry: \"\"|  image_registry: ghcr.io/${GITHUB_REPOSITORY_OWNER,,}|" deploy/chart/values.yaml
      - run: make dist
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist/
          if-no-files-found: error

  # Each architecture has its own runner, so that mypyc and gcc need no emulation.
  image:
    needs: [checks, dist]
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    permissions:
      contents: read
      packages: write
    env:
      IMAGE: ${{ needs.dist.outputs.image }}-${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Build
        run: |
          docker build -f deploy/Dockerfile -t "$IMAGE" --build-arg "VERSION=${GITHUB_REF_NAME#v}" \
            --build-arg "REVISION=${GITHUB_SHA::8}" --build-arg "DATE=$(date -u +%FT%TZ)" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
      - name: Run the demo in it
        run: docker run --rm --entrypoint vcsched "$IMAGE" demo --nodes 50 --fast
      - name: Push
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          docker push "$IMAGE"

  publish:
    needs: [dist, image]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      IMAGE: ${{ needs.dist.outputs.image }}
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: dist
          path: dist/
      - name: Join both images under one tag
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          docker buildx imagetools create --tag "$IMAGE" "$IMAGE-amd64" "$IMAGE-arm64"
      - name: Create the release
        run: |
          changelog=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md
          gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag \
            --notes "The image is $IMAGE. Read [the changelog]($changelog) before you upgrade."
