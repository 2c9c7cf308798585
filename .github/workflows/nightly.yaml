# This workflow has not been run on GitHub. It has only been checked with actionlint.
# It runs the shards of make e2e-full, reports coverage, and looks for newly published vulnerabilities.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list-shards:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      shards: ${{ steps.list.outputs.shards }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: make list-shards | jq --null-input --raw-input --raw-output '"shards=\([inputs])"' >> "$GITHUB_OUTPUT"

  shard:
    name: ${{ matrix.shard }}
    needs: list-shards
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.list-shards.outputs.shards) }}
    uses: ./.github/workflows/cluster.yaml
    with:
      target: e2e-full SHARDS=${{ matrix.shard }}
      minutes: 120 # 45 for the shard, and the rest for builds with an empty cache

  coverage:
    uses: ./.github/workflows/cluster.yaml
    with:
      target: coverage
      minutes: 120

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
