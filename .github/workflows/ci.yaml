# This workflow has not been run on GitHub. It has only been checked with actionlint.
# It runs the checks of .ci/run as parallel jobs, and those that need the internet or Docker.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # before a release

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    name: ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {target: test, cache: plain}
          - {target: no-race-test, cache: plain}
          - {target: transfer-test, cache: plain}
          - {target: race-component-test, cache: race}
          - {target: race-unit-test, cache: race}
          - {target: static docs vulncheck, cache: static}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - name: Free disk space
        run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the compatibility tests build earlier releases
          persist-credentials: false
      - name: Allow user namespaces, for the mesh tests
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - uses: ./.github/actions/make
        with:
          arguments: --keep-going ${{ matrix.target }}
          name: ${{ matrix.target }}
          cache: ${{ matrix.cache }}

  cluster:
    name: ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        target: [cluster-self-test, lint-console apiserver-test, upgrade-test, installed-test, chart-test, short-kernel-test]
    uses: ./.github/workflows/cluster.yaml
    with:
      target: ${{ matrix.target }}
      minutes: 75

  kind:
    name: kind-test
    runs-on: ubuntu-24.04 # has Docker, kubectl and Helm
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: go install sigs.k8s.io/kind@v0.33.0
      - run: make kind-test
