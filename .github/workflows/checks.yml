# The scripts do all the work (CONTRIBUTING.md#long-checks). Each stage has its own job, because GitHub ends a job after six hours.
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
  plan:
    runs-on: ubuntu-24.04
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "commands=$(.ci/jobs "$GITHUB_EVENT_NAME")" >> "$GITHUB_OUTPUT"
  check:
    needs: plan
    name: ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.plan.outputs.commands) }}
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init  # tests make network namespaces
    steps:
      - run: apt-get update && apt-get install -y git ca-certificates && git config --global safe.directory '*'
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: ${{ matrix.command }}
