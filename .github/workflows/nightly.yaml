# This workflow has not been run on GitHub. It has only been checked with actionlint.
# It runs the tests that are too slow for CI, and looks for newly published vulnerabilities.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  e2e-full:
    uses: ./.github/workflows/cluster.yaml
    with:
      target: e2e-full
      minutes: 360

  check:
    name: ${{ matrix.arguments }}
    strategy:
      fail-fast: false
      matrix:
        arguments: [fuzz FUZZTIME=2m, vulncheck]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: make ${{ matrix.arguments }}
      - name: Keep the input that failed
        if: failure() && startsWith(matrix.arguments, 'fuzz')
        uses: actions/upload-artifact@v7
        with:
          name: fuzz-inputs
          path: "**/testdata/fuzz/"
