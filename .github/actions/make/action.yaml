name: Make
description: Runs make with Go and a shared cache, and keeps the test results.

inputs:
  arguments:
    description: The targets and variables
    required: true
  name:
    description: Names the job's artifact
    required: true
  cache:
    description: Names the cache, which jobs with similar builds share
    required: true

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6
      with:
        go-version-file: go.mod
        cache: false # its cache has one key for all jobs, which compile different packages
    - id: cache
      uses: actions/cache/restore@v5
      with:
        # The results of shards are left out, so that each night runs them all.
        path: |
          ~/go/pkg/mod
          ~/.cache/go-build
          ~/.cache/aether/*
          !~/.cache/aether/shards
        key: ${{ inputs.cache }}-${{ hashFiles('**/go.mod', 'internal/cli/envoycache/pin.go', 'tools/make/*.mk', 'test/cluster/build/*.go') }}
        restore-keys: ${{ inputs.cache }}-
    - run: make $ARGUMENTS
      shell: bash
      env:
        ARGUMENTS: ${{ inputs.arguments }}
    - if: ${{ !cancelled() && steps.cache.outputs.cache-hit != 'true' }}
      uses: actions/cache/save@v5
      with:
        path: |
          ~/go/pkg/mod
          ~/.cache/go-build
          ~/.cache/aether/*
          !~/.cache/aether/shards
        key: ${{ steps.cache.outputs.cache-primary-key }}
    - name: Keep the results and logs
      if: ${{ !cancelled() }}
      uses: actions/upload-artifact@v7
      with:
        name: results-${{ inputs.name }}
        path: |
          .build/results
          .build/conformance/*.log
          .build/conformance/report.yaml
          .build/coverage/*.*
          ~/.cache/aether/shards
          /tmp/aether-stages.*
        include-hidden-files: true
        if-no-files-found: ignore
