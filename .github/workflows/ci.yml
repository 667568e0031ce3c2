name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  ci:
    uses: ./.github/workflows/checks.yml
    with:
      set: ci

  # The README's test command, with the tools that come with the system.
  macos:
    runs-on: macos-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
      - run: go clean -testcache
      - run: go test ./...

  # 'dev', a call, backups and restores, with a program that is built without cgo, as for a release.
  smoke:
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest]
    env:
      CGO_ENABLED: "0"
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - run: SLOW=1 go test -count=1 -timeout 25m -v ./internal/dev/smoke
      # These have code for each system.
      - run: go test -count=1 ./internal/files ./internal/machine
      - run: go test -count=1 -run 'SetAside|FilesCanBeMoved|SignalsOnWindows' ./cluster/storage ./cluster/chaos
