name: test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests make network namespaces and load eBPF programs, and leave orphans to process 1.
      options: --privileged --init
    steps:
      - run: apt-get update -q && apt-get install -yq --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/cache@v4
        with:
          path: ~/.cache/sparkc-build
          key: test-${{ github.sha }}
          restore-keys: test-
      - run: git config --global safe.directory "$PWD" && make test
