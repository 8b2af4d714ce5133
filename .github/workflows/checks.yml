# The scripts do all the work (CONTRIBUTING.md#long-checks). Each stage has its own job, because GitHub ends a job after six hours.
name: checks
on:
  push:
    branches: [main]  # other branches are checked through their pull requests
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency:  # a push to a pull request cancels its older run; every other run has a group of its own
  group: ${{ github.workflow }}-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true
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
    env:
      CCACHE_DIR: /var/cache/ccache
      CCACHE_MAXSIZE: 600M  # GitHub keeps 10 GB for all jobs together
    steps:
      - run: apt-get update && apt-get install -y git ca-certificates bzip2 zstd && git config --global safe.directory '*'
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
      - run: ./dev tools all
      - id: cache
        uses: actions/cache/restore@v4
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ccache/${{ matrix.command }}/${{ github.sha }}
          restore-keys: |
            ccache/${{ matrix.command }}/
            ccache/.ci/run/
      - run: ${{ matrix.command }}
      - if: ${{ !cancelled() && steps.cache.outputs.cache-hit != 'true' }}  # also after a failure, for the next try
        uses: actions/cache/save@v4
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ strategy.job-index }}-${{ github.run_attempt }}
          retention-days: 14
          path: |
            build/*.log
            build/*/logs
            build/*/Testing/Temporary
            build/tsan-reports
            /var/tmp/my work.*/build/*/logs
            /var/tmp/my work.*/build/*/Testing/Temporary
