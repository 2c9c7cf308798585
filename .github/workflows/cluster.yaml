# This workflow has not been run on GitHub. It has only been checked with actionlint.
# It runs make targets that need the test cluster. The other workflows call it.
name: Test cluster

on:
  workflow_call:
    inputs:
      target:
        description: The arguments of make
        type: string
        required: true
      minutes:
        description: The time limit
        type: number
        required: true

permissions:
  contents: read

jobs:
  make:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    # The tests need root and Debian 12's packages. A container also keeps them away from the runner's
    # containerd, and from Docker's firewall rules, which drop forwarded packets.
    container:
      image: buildpack-deps:bookworm # has git, make and a C compiler
      # Nodes create namespaces and cgroups, and leave orphans to reap. They mount overlays whose upper
      # directories can be in /tmp, so /tmp must not be on the container's own overlay.
      # The production profile loads a module of the runner's kernel.
      options: >-
        --privileged --cgroupns=host --init --volume /tmp --volume /lib/modules:/lib/modules:ro
        --sysctl net.ipv6.conf.all.disable_ipv6=0
        --volume /usr/local/lib/android:/unused/android --volume /usr/share/dotnet:/unused/dotnet
    steps:
      - name: Free disk space on the runner
        run: rm -rf /unused/*/*
      - name: Install Debian packages
        run: apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends python3-pip iproute2 kmod nftables zstd
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the upgrade tests build earlier releases
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: ./.github/actions/make
        with:
          arguments: ${{ inputs.target }}
          name: ${{ inputs.target }}
          cache: cluster
