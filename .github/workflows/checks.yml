# Runs each job of a set of .ci/run on its own machine.
name: Checks

on:
  workflow_call:
    inputs:
      set:
        description: ci or nightly
        type: string
        required: true

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        env:
          SET: ${{ inputs.set }}
        run: echo "jobs=$(.ci/run -l "$SET" | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  run:
    name: ${{ matrix.job }}
    needs: list
    runs-on: ubuntu-latest
    # Each step of .ci/run has a limit of its own. This is the most that GitHub allows.
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.list.outputs.jobs) }}
    # .ci/packages installs Debian's packages. The tests need an init process that reaps killed nodes, and shared
    # memory for Chromium. Those with real network splits create network namespaces.
    container:
      image: golang:1.26-bookworm
      options: --init --shm-size=2g ${{ matrix.job == 'long' && '--privileged' || '' }}
    steps:
      - uses: actions/checkout@v6
        with:
          # The tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 22
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Jobs compile with different flags, so each has its own cache. A new one each week keeps it small and current.
      - id: cache
        run: echo "key=$(go env GOVERSION)-$(date -u +%G-%V)" >>"$GITHUB_OUTPUT"
      - uses: actions/cache@v5
        with:
          key: ${{ matrix.job }}-${{ steps.cache.outputs.key }}-${{ hashFiles('**/go.sum', 'Makefile') }}
          path: |
            ~/.cache/go-build
            ~/.cache/ringmaster
      - run: go clean -testcache
      - run: .ci/run setup
      - env:
          JOB: ${{ matrix.job }}
        run: .ci/run "$JOB"
