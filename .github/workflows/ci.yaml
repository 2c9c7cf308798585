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
    name: ${{ matrix.targets }}
    strategy:
      fail-fast: false
      matrix:
        targets: [test, static, docs, unit-and-component, vulncheck]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the compatibility tests build earlier releases
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false # its cache has one key for all jobs, which compile different packages
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache/go-build
            ~/.cache/aether
          key: ubuntu-${{ matrix.targets }}-${{ hashFiles('**/go.mod', 'internal/cli/envoycache/pin.go', 'tools/make/*.mk') }}
      - name: Allow user namespaces, for the mesh tests
        if: contains(matrix.targets, 'unit-and-component')
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: make ${{ matrix.targets }}

  cluster:
    name: ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        target: [cluster-self-test, apiserver-test, upgrade-test, installed-test, chart-test, short-kernel-test]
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
