# The scripts do all the work (CONTRIBUTING.md#long-checks).
name: checks
on:
  push:
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init  # tests make network namespaces
    steps:
      - run: apt-get update && apt-get install -y git ca-certificates && git config --global safe.directory '*'
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: .ci/run
      - if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: ./dev package && ./dev check full nightly
