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
      - uses: actions/checkout@v7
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
    # memory for Chromium. Nightly tests create namespaces. Container engines can't keep their files on an overlay, so
    # /var/tmp is a volume.
    container:
      image: golang:1.27-bookworm
      options: --init --shm-size=2g ${{ inputs.set == 'nightly' && '--privileged --volume /var/tmp' || '' }}
    steps:
      - uses: actions/checkout@v7
        with:
          # The tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # A repository's caches may have 10 GB together, so all jobs share that of the job "test", which compiles the most.
      # A new one each week keeps it small and current.
      - id: week
        run: echo "key=$(go env GOVERSION)-$(date -u +%G-%V)" >>"$GITHUB_OUTPUT"
      - id: cache
        uses: actions/cache/restore@v6
        with:
          key: build-${{ steps.week.outputs.key }}-${{ hashFiles('**/go.sum', '.ci/run') }}
          restore-keys: build-${{ steps.week.outputs.key }}-
          path: ~/.cache/go-build
      - run: go clean -testcache
      - run: .ci/run setup
      - env:
          JOB: ${{ matrix.job }}
        run: |
          .ci/run "$JOB" || status=$?
          [ "${status:-0}" = 77 ] || exit "${status:-0}"
          echo "::warning title=Not run::The job $JOB has checked nothing. Its log says what the machine lacks."
      - if: matrix.job == 'test' && github.ref == 'refs/heads/main' && steps.cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v6
        with:
          key: ${{ steps.cache.outputs.cache-primary-key }}
          path: ~/.cache/go-build
