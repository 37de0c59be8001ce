name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update -q && apt-get install -yq --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
      - if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$(cat VERSION)"
      - run: git config --global safe.directory "$PWD" && make release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: build/release
          compression-level: 0
