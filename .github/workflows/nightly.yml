name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency: nightly
jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update -q && apt-get install -yq --no-install-recommends ca-certificates git make python3
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # some checks build earlier releases
      - uses: actions/cache/restore@v4
        with:
          path: ~/.cache/sparkc-build
          key: nightly-${{ github.run_id }}
          restore-keys: nightly-
      - run: git config --global safe.directory "$PWD" && make deps && make nightly MINUTES=300
      # Also after a failure: the cache records when each check last passed.
      - uses: actions/cache/save@v4
        if: ${{ !cancelled() }}
        with:
          path: ~/.cache/sparkc-build
          key: nightly-${{ github.run_id }}
      - uses: actions/upload-artifact@v4
        if: ${{ failure() }}
        with:
          name: logs
          path: build/nightly
