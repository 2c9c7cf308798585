# Aether's build. `make help` lists the main targets.
# build, images, dist and install must also work on macOS, which has GNU make 3.81 and no GNU coreutils.

SHELL       := /usr/bin/env bash -euo pipefail
.DELETE_ON_ERROR:
.NOTPARALLEL:
MAKEFLAGS   += --no-builtin-rules --no-print-directory

GO    ?= go
# All compiles use the same flags, so dependencies are compiled only twice: with and without the race
# detector. The version comes from LDFLAGS, so builds also work outside a git checkout.
# Programs and tests are linked without debug information, so the compiler need not write it.
OWN_FLAGS := -trimpath -buildvcs=false -gcflags=all=-dwarf=false
export GOFLAGS := $(strip $(OWN_FLAGS) $(filter-out $(OWN_FLAGS),$(GOFLAGS)))
# GOFLAGS cannot hold a path with spaces, and a -toolexec of the caller stays.
ifeq ($(word 2,$(CURDIR))$(findstring -toolexec,$(GOFLAGS)),)
GOFLAGS += -toolexec=$(CURDIR)/tools/make/toolexec.sh
endif
export CGO_ENABLED := 0
# GOOS and GOARCH apply only to `make build`. Generators and build tools must run on this machine.
unexport GOOS GOARCH
SHA256 := $(shell command -v sha256sum 2>/dev/null || echo shasum -a 256)
# Downloaded and built tools, keyed by version and shared between checkouts.
CACHE := $(or $(AETHER_CACHE),$(or $(XDG_CACHE_HOME),$(HOME)/.cache)/aether)
# Third-party tools, at the versions in tools/gen/go.mod.
TOOLS := $(CACHE)/tools/$(shell { $(GO) env GOVERSION; cat tools/gen/go.mod tools/gen/go.sum; } | $(SHA256) | cut -c1-16)
# Aether's own code generators.
OWN   := .build/tools

ENVOY_VERSION := $(shell sed -n 's/^const Version = "\(.*\)"/\1/p' internal/cli/envoycache/pin.go)
export AETHER_ENVOY ?= $(CACHE)/envoy/$(ENVOY_VERSION)/envoy

# The programs that use Linux network namespaces are not built for other systems.
PORTABLE  := $(filter-out aether-agent aether-cni,$(notdir $(wildcard cmd/*)))
COMMANDS  := $(if $(filter linux,$(or $(GOOS),$(shell $(GO) env GOHOSTOS))),$(notdir $(wildcard cmd/*)),$(PORTABLE))
# The Gateway API CRDs, copied from its module. They are embedded, so every compile needs them.
EMBEDDED  := internal/source/crd/gateway-api/.from-go-mod
PROTOS    := $(wildcard api/*/v1/*.proto)
GENERATED := $(wildcard api/*/v1/*.pb.go api/*/v1/zz_generated.*.go api/*/v1/*/zz_generated.*.go charts/crds/templates/*.yaml examples/README.md docs/reference/features.md \
             docs/reference/configuration.md docs/reference/commands.md docs/reference/codes.md docs/reference/values.md \
             docs/reference/ingress-settings.md docs/reference/ingress-differences.md charts/aether/templates/_kinds.tpl)
# Files with tests that are too slow for CI. Only long-test runs them.
LONG_FILES := $(shell grep -rlE '^//go:build.*[ (]long([ )]|$$)' --include='*_test.go' --exclude-dir=.build .)
LONG       := $(sort $(dir $(LONG_FILES)))
# The test runner is cached separately, so that running tests does not build the other tools.
RUNNER    := $(CACHE)/runner/$(notdir $(TOOLS))
# Each stage writes the time and result of its tests to a file in this directory.
RESULTS   := .build/results
GOTESTSUM  = $(RUNNER)/gotestsum --format $(if $(filter -v,$(TESTFLAGS)),standard-verbose,pkgname) --format-hide-empty-pkg \
  --jsonfile-timing-events '$(RESULTS)/$(STAGE)$@.json' --
TESTFLAGS ?=
# The targets that use this build bin/ first. test/framework/programs passes it to the tests, and keeps the
# test cache from answering for them.
TEST_ENV  := AETHER_PROGRAMS='$(CURDIR)/bin'
# Vet is off because lint runs it.
TEST_ARGS := -vet=off
# Runs targets in parallel lanes and prints the time of each. The script describes its arguments.
STAGES    := tools/make/stages.sh

# The command that manages the test cluster and the cache of test binaries.
CLUSTER := .build/cluster-tools/ctl
# KUBERNETES=source builds Kubernetes 1.37, Helm and CoreDNS from source even if micromamba is installed.
export AETHER_KUBERNETES ?= $(KUBERNETES)
ifneq ($(filter-out source,$(AETHER_KUBERNETES)),)
$(error KUBERNETES must be "source" or empty)
endif

MAIN_TARGETS := demo demo-mesh build install images test check e2e e2e-full format generate docs cluster-up cluster-down clean help-all
describe      = awk -F ':.*\#\# ' '/^[a-z0-9-]+:.*\#\# / { printf "%-$(1)s%s\n", $$1, $$2 }' $(MAKEFILE_LIST)

.PHONY: help help-all
help: ## list the main targets
	@for target in $(MAIN_TARGETS); do $(call describe,14) | grep "^$$target "; done

help-all: ## list all targets, including single stages, benchmarks and releases
	@$(call describe,23) | sort

include $(wildcard tools/make/*.mk)

# The tag keeps the firewall from writing uploads to temporary files.
BUILD := $(GO) build -tags no_fs_access -ldflags '$(LDFLAGS)'

.PHONY: build
build: $(EMBEDDED) ## build the programs into bin/ (GOOS and GOARCH cross-compile)
	@mkdir -p bin && echo "building $(addprefix bin/,$(COMMANDS))"
	@GOOS=$(GOOS) GOARCH=$(GOARCH) $(BUILD) -o bin/ $(addprefix ./cmd/,$(COMMANDS))

.PHONY: standalone-programs
standalone-programs:
	@$(MAKE) build COMMANDS='aether-controller aether-proxy aetherctl'

.PHONY: demo
demo: standalone-programs envoy ## run a guided demo in standalone mode (KEEP=1 keeps it running, with its console)
	@$(GO) build -ldflags -s -o .build/demo ./test/demo
	@.build/demo $(if $(KEEP),-keep)

.PHONY: demo-mesh
demo-mesh: NODES = 2
demo-mesh: cluster-up ## show the mesh on the test cluster: encryption, a canary and strict mode (needs root and curl)
	@$(GO) build -o .build/demo-mesh ./test/demo/mesh
	@.build/demo-mesh

# The guest uses one core, which leaves the other to the conformance test that needs 500 responses in 5 s.
.PHONY: e2e
e2e: ## run the Kubernetes tests, including conformance (needs root and Debian)
	@$(STAGES) e2e-programs -- 'installed-test upgrade-test' 'lint-console short-kernel-test apiserver-test chart-test'

.PHONY: e2e-programs
e2e-programs: component-programs cluster-programs cluster-packages console-tools kernel-programs

.PHONY: lint
lint: $(EMBEDDED) $(TOOLS) ## run gofumpt, vet and the linters in .golangci.yml
	$(TOOLS)/golangci-lint run ./...
	cd tools/gen && $(TOOLS)/golangci-lint run --config ../../.golangci.yml ./...
	cd tools/dnsplan && $(TOOLS)/golangci-lint run --config ../../.golangci.yml ./...
	@$(MAKE) lint-conformance

# The linter cannot read the newer Go that the suite needs. It checks a copy of test/conformance against
# the suite of the Gateway API release in the root go.mod.
LINT_COPY := .build/lint/test/conformance
.PHONY: lint-conformance
lint-conformance: $(TOOLS)
	@rm -rf $(LINT_COPY) && mkdir -p $(LINT_COPY) && cp go.mod go.sum test/conformance/*.go test/conformance/*.yaml $(LINT_COPY)
	@$(GO) -C $(LINT_COPY) get sigs.k8s.io/gateway-api/conformance@$$($(GO) list -m -f '{{.Version}}' sigs.k8s.io/gateway-api)
	cd $(LINT_COPY) && $(TOOLS)/golangci-lint run --config '$(CURDIR)/.golangci.yml' ./...

.PHONY: cross-check
cross-check: ## type-check the programs for macOS, Windows and linux/arm64
	$(GO) run ./tools/crosscheck '$(addprefix ./cmd/,$(PORTABLE))' darwin/arm64 windows/amd64
	$(GO) run ./tools/crosscheck ./cmd/... linux/arm64

.PHONY: format
format: $(TOOLS) ## format the Go code
	$(TOOLS)/golangci-lint fmt ./...

.PHONY: generate
generate: $(TOOLS) $(OWN) ## generate code, CRDs and reference pages
	$(OWN)/protogen -plugins $(TOOLS) $(PROTOS)
	$(TOOLS)/controller-gen object paths=./api/config/v1/...
	$(TOOLS)/controller-gen crd:allowDangerousTypes=true paths=./api/config/v1 output:crd:dir=charts/crds/templates
	$(TOOLS)/controller-gen crd paths=./api/config/v1/traffic output:crd:dir=charts/crds/templates
	$(OWN)/crdgen -proto api/config/v1/meshconfig.proto -message aether.config.v1.MeshConfigSpec \
	  charts/crds/templates/config.aether.io_meshconfigs.yaml
	@rm -f $(EMBEDDED)
	@$(MAKE) $(EMBEDDED)
	$(GO) run ./tools/rbacgen
	$(GO) run ./tools/catalog
	@$(MAKE) build
	$(OWN)/refgen docs/reference

.PHONY: check-generate
check-generate: ## regenerate, and fail if any generated file changed
	@mkdir -p .build && $(SHA256) $(GENERATED) > .build/generated.before
	@$(MAKE) generate
	@$(MAKE) compare-generated

# Runs in a separate make, so that GENERATED includes newly created files.
.PHONY: compare-generated
compare-generated:
	@$(SHA256) $(GENERATED) > .build/generated.after
	@diff .build/generated.before .build/generated.after || \
	  { echo "generated files were out of date and have been regenerated: commit them" >&2; exit 1; }

FUZZTIME ?= 30s
.PHONY: fuzz
fuzz: $(EMBEDDED) ## run every fuzz test for FUZZTIME (30s)
	@grep -rlE '^func Fuzz' --include='*_test.go' . | grep -v '^./tools/' | sort | while read -r file; do \
	  grep -hoE '^func Fuzz[A-Za-z0-9_]+' "$$file" | sed 's/^func //' | while read -r name; do \
	    echo "== $$(dirname "$$file") $$name"; \
	    $(GO) test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) "$$(dirname "$$file")"; \
	  done; \
	done

.PHONY: bench
bench: build envoy cluster-programs ## run benchmarks (needs nginx and micromamba; BASELINE=revision compares route propagation; BENCHFLAGS=-help lists options)
	@$(GO) build -o .build/bench ./test/bench
	@.build/bench -baseline '$(BASELINE)' $(BENCHFLAGS)
	@$(if $(BASELINE)$(BENCHFLAGS),,$(MAKE) bench-node)
	@$(if $(BASELINE)$(BENCHFLAGS),,$(MAKE) bench-transfer)
	@$(if $(BASELINE)$(BENCHFLAGS),,$(call on-new-cluster,bench-mesh))

.PHONY: bench-page
bench-page: ## measure all figures of docs/performance.md in one run, and replace the plots (needs root, nginx and micromamba)
	@$(MAKE) bench BASELINE=latest BENCHFLAGS='-only proxy,tls,auth,policy,standalone -rounds 3 -plots docs/images/performance'
	@$(MAKE) bench BASELINE=latest BENCHFLAGS='-only standalone -rounds 1 -largest 20000 -gateway-policy'
	@$(MAKE) bench BASELINE=latest BENCHFLAGS='-only routes,rest,fleet -resting 30s'
	@$(MAKE) bench-node
	@$(MAKE) bench-transfer
	@$(call on-new-cluster,bench-mesh)
	@$(MAKE) bench BASELINE=latest BENCHFLAGS='-only release,ingress'

.PHONY: bench-node
bench-node: build envoy component-programs ## part of bench: compare a mesh node's memory and idle CPU with the latest release (needs root)
	@$(TEST_ENV) $(GO) test $(TEST_ARGS) -tags component,long -count 1 -v -timeout 30m -run '^TestLongNodeCost$$' $(TESTFLAGS) ./test/component/agent | \
	  sed -E -e '/^=== |--- PASS|^PASS|^ok/d' -e 's/.*result: //'

.PHONY: bench-transfer
bench-transfer: build envoy ## part of bench: compare transfers with nginx and the latest release (needs root; TESTS=Capacity or TESTS=Speed/download-gRPC selects rows)
	@$(TEST_ENV) $(GO) test $(TEST_ARGS) -tags component,long -run '^$$' -bench '$(or $(value TESTS),.)' -benchtime 1x $(TESTFLAGS) ./test/bench/transfer | \
	  sed -E '/ns\/op$$|^(goos|goarch|pkg|PASS|ok)/d'

.PHONY: bench-mesh
bench-mesh: ## the last part of bench: compare meshed and unmeshed pods (after cluster-up; needs root)
	$(CLUSTER_PLAIN) -run '^$$' -bench Mesh -benchtime 1x $(TESTFLAGS) ./test/e2e/mesh

.PHONY: envoy
envoy: $(AETHER_ENVOY) ## download the pinned Envoy into the cache
	@:

$(CACHE)/envoy/$(ENVOY_VERSION)/envoy:
	@$(MAKE) build COMMANDS=aetherctl GOOS= GOARCH=
	@AETHER_CACHE='$(CACHE)' bin/aetherctl envoy fetch >/dev/null

# The test cluster. See test/cluster/README.md.
WITH_SPIRE := $(if $(SPIRE),-spire)
# PROFILE=production selects the cluster that resembles production. Only the command line sets it.
PROFILE    :=
WITH_MESH  := $(if $(filter 0,$(MESH)),,-mesh)

.PHONY: cluster-up
cluster-up: $(CLUSTER) envoy $(if $(filter none,$(CHART)),,build) ## start the test cluster and install Aether (CHART=none, MESH=0, NODES=1, VALUES=file, SPIRE=1, PROFILE=production)
	@$(CLUSTER) $(WITH_SPIRE) -profile '$(PROFILE)' $(if $(NODES),-nodes $(NODES)) up
	@$(CLUSTER) $(WITH_SPIRE) $(WITH_MESH) -envoy $(AETHER_ENVOY) -values '$(VALUES)' $(if $(filter none,$(CHART)),prepare,install)

.PHONY: cluster-down
cluster-down: $(CLUSTER) ## remove the test cluster
	@$(CLUSTER) down

# Also removes the clusters that interrupted stages and tests have left.
.PHONY: clusters-down
clusters-down:
	@for dir in $(wildcard .build/cluster .build/*-cluster); do AETHER_CLUSTER="$(CURDIR)/$$dir" $(MAKE) cluster-down; done

.PHONY: cluster-load
cluster-load: $(CLUSTER) ## load image archives into the test cluster (IMAGES="a.tar b.tar")
	@$(CLUSTER) load $(IMAGES)

.PHONY: cluster-programs
cluster-programs: $(CLUSTER) ## download or build the cluster's binaries (KUBERNETES=source, SPIRE=1, PROFILE=production)
	@$(CLUSTER) $(WITH_SPIRE) -profile '$(PROFILE)' programs >/dev/null

.PHONY: cluster-packages
cluster-packages: $(CLUSTER)
	@$(CLUSTER) -profile '$(PROFILE)' packages

# Tests in *_cluster_test.go start their own API server or cluster. Tests in *_pods_test.go use the
# cluster from cluster-up. A network namespace holds one cluster.
CLUSTER_FILES := $(filter-out $(LONG_FILES),$(shell find . -name '*_cluster_test.go' -not -path './.build/*'))
PODS          := $(sort $(dir $(shell find . -name '*_pods_test.go' -not -path './.build/*')))
# These tests mostly wait for rollouts, so make e2e gives them a second cluster.
CHART_PODS    := ./test/e2e/chart/
cluster-test   = $(TEST_ENV) GOFLAGS='$(GOFLAGS) -ldflags=-s' $(1) -count=1 $(TEST_ARGS) -timeout 30m -tags cluster
CLUSTER_TEST   = $(call cluster-test,$(GOTESTSUM))
# For runs whose output is a table, or is read by another program.
CLUSTER_PLAIN  = $(call cluster-test,$(GO) test)
# These packages check that a cluster leaves nothing on the host, so they run one at a time.
SELF_TESTS    := ./test/cluster/ ./test/cluster/machine/ ./test/cluster/network/
# This package starts first, so that the others run beside it.
SLOWEST       := ./test/e2e/kubernetes/

# Runs the given targets on a new cluster with Aether installed, and removes it even if they fail.
on-new-cluster = trap '$(CLUSTER) down' EXIT; $(MAKE) cluster-down cluster-up $(1)
# A make in a new network namespace, whose cluster has the given name. It cannot download anything.
isolated = AETHER_CLUSTER='$(CURDIR)/.build/$(1)-cluster' tools/make/isolated.sh $(MAKE)

.PHONY: cluster-self-test
cluster-self-test: cluster-programs cluster-down ## test the test cluster itself (removes a running one)
	$(CLUSTER_TEST) -p 1 $(TESTFLAGS) $(SELF_TESTS)

.PHONY: apiserver-test
apiserver-test: build cluster-programs envoy console-tools ## e2e stage: run the tests that start their own API server
	@$(CLUSTER_TEST) -p 2 -parallel 3 -run $(call tests-in,$(CLUSTER_FILES)) $(TESTFLAGS) \
	  $(SLOWEST) $(filter-out $(SELF_TESTS) $(SLOWEST),$(sort $(dir $(CLUSTER_FILES))))

.PHONY: upgrade-test
upgrade-test: e2e-programs ## e2e stage: upgrade a cluster from the latest release, in its own network namespace
	$(CLUSTER_TEST) -exec '$(CURDIR)/tools/make/isolated.sh' $(TESTFLAGS) ./test/e2e/upgrade

.PHONY: installed-test
installed-test: ## e2e stage: run conformance and all pod tests but the chart's on one new test cluster
	@$(call on-new-cluster,conformance pods-test RUNS=1 REPORT=.build/conformance/report.yaml PODS='$(filter-out $(CHART_PODS),$(PODS))')

.PHONY: chart-test chart-test-in-namespace
chart-test: e2e-programs ## e2e stage: run the chart's pod tests on a new cluster, in its own network namespace
	@$(GO) mod download
	@$(call isolated,chart) chart-test-in-namespace

chart-test-in-namespace:
	@$(call on-new-cluster,pods-test PODS=$(CHART_PODS) STAGE=chart-)

.PHONY: pods-test
pods-test: cluster-programs console-tools ## run the tests that need Aether's pods (after cluster-up; PODS=packages)
	$(CLUSTER_TEST) -p 1 -run '^TestPods' -skip '^TestPodsLong' $(TESTFLAGS) $(PODS)

.PHONY: long-pods-test
long-pods-test: cluster-programs console-tools ## run the pod tests that are too slow for CI (after cluster-up)
	$(CLUSTER_TEST) -timeout 60m -p 1 -run '^TestPodsLong' $(TESTFLAGS) $(PODS)

.PHONY: database-test
database-test: ## run Redis with Sentinel, etcd and PostgreSQL through the mesh (after cluster-up)
	$(CLUSTER_TEST) -run '^TestMeshCarriesDatabases$$' $(TESTFLAGS) ./test/e2e/mesh

.PHONY: lockdown-test
lockdown-test: ## lock down a namespace with Prometheus, a webhook, psql and ssh (after cluster-up)
	$(CLUSTER_TEST) -run '^TestLockDownKeepsRealPrograms$$' $(TESTFLAGS) ./test/e2e/mesh

.PHONY: mesh-upgrade-test
mesh-upgrade-test: ## keep a PostgreSQL session, a gRPC stream and a WebSocket open through agent upgrades (after cluster-up)
	$(CLUSTER_TEST) -run '^TestConnectionsOutliveMeshUpgrades$$' ./test/e2e/mesh $(TESTFLAGS)

.PHONY: node-test
node-test: ## add a node to the mesh, reboot it, rewrite its CNI configuration and drain it (after cluster-up)
	$(CLUSTER_TEST) -run '^(TestMeshSurvivesNodeEvents|TestANodeWithoutAnAgentIsCleaned)$$' $(TESTFLAGS) ./test/e2e/mesh

.PHONY: production-test
production-test: ## run mesh conformance, production-pods-test and node-test on a new cluster with PROFILE=production
	@$(call on-new-cluster,conformance production-pods-test node-test PROFILE=production RUNS=1 TESTS='^Mesh')

.PHONY: production-pods-test
production-pods-test: ## test mesh traffic, probes, NetworkPolicies and a missing agent (after cluster-up PROFILE=production)
	$(CLUSTER_TEST) -run '^(TestProduction|TestPodsMeshTraffic$$|TestPodsLongNodePort)' $(TESTFLAGS) ./test/e2e/mesh

.PHONY: spire-test
spire-test: ## install SPIRE, test Aether with it, and uninstall it (after cluster-up)
	@$(MAKE) cluster-programs SPIRE=1
	$(CLUSTER_TEST) $(TESTFLAGS) ./test/e2e/spire

.PHONY: install-test
install-test: cluster-programs envoy cluster-down ## test make install with a registry, and the dashboard and alerts with Prometheus (removes a running test cluster)
	$(CLUSTER_TEST) $(TESTFLAGS) ./test/e2e/install

.PHONY: cert-manager-test
cert-manager-test: build cluster-programs envoy cluster-down ## test a CA and Ingress certificates from cert-manager (removes a running test cluster)
	$(CLUSTER_TEST) $(TESTFLAGS) ./test/e2e/certmanager

.PHONY: multi-cluster-test
multi-cluster-test: build envoy cluster-programs cluster-down ## test failover between two clusters (removes a running test cluster)
	$(CLUSTER_TEST) $(TESTFLAGS) ./test/e2e/multicluster

.PHONY: earlier-releases
earlier-releases: $(CLUSTER)
	@$(CLUSTER) earlier-releases

.PHONY: client-programs
client-programs: $(CLUSTER)
	@$(CLUSTER) clients

.PHONY: long-test
long-test: component-programs client-programs earlier-releases cluster-programs cluster-down ## run the TestLong tests, which are too slow for CI (LONG=packages; removes a running test cluster)
	$(CLUSTER_TEST) -tags long,component,cluster -timeout 90m -p 1 -run '^TestLong' $(TESTFLAGS) $(LONG)

# The revision that the chaos test installs first and upgrades from. "latest" is the latest release.
PREVIOUS ?= HEAD~1

.PHONY: chaos
chaos: build envoy cluster-programs cluster-down ## inject faults under traffic and print the losses (TESTS=regexp, SKIP=regexp, PREVIOUS=revision, KEEP=1; removes a running test cluster)
	$(CLUSTER_PLAIN) -v -timeout 90m $(TESTFLAGS) ./test/e2e/chaos -args -previous='$(PREVIOUS)' -scenarios='$(value TESTS)' -skip-scenarios='$(value SKIP)' $(if $(KEEP),-keep)

RUNS   ?= 2
REPORT ?= test/conformance/report.yaml

.PHONY: conformance
conformance: cluster-up ## run the Gateway API conformance suite twice (RUNS=1, REPORT=file, TESTS=regexp)
	@$(GO) build -o .build/conform ./tools/conform
	@.build/conform -version '$(VERSION)' -runs $(RUNS) -report $(REPORT) -run '$(TESTS)'

.PHONY: conformance-on-demand
conformance-on-demand: ## run the suite's mesh tests once with mesh.http=on-demand, without a report
	@$(MAKE) conformance RUNS=1 TESTS='^Mesh' VALUES=test/conformance/on-demand.values.yaml

.PHONY: $(CLUSTER)
$(CLUSTER): | $(RUNNER)
	@mkdir -p $(dir $(CLUSTER)) && $(GO) build -ldflags -s -o $(CLUSTER) ./test/cluster/ctl
	@$(GO) build -ldflags '-s -w' -o $(dir $(CLUSTER)) ./test/cluster/pause ./test/cluster/probe $(if $(PROFILE),./test/cluster/routed)

.PHONY: clean
clean: clusters-down ## remove build output and the test clusters, but keep the cache
	rm -rf bin dist .build internal/source/crd/gateway-api/*.yaml $(EMBEDDED)

# Tools are built in a temporary directory and renamed, so an interrupted build is never used.
$(TOOLS):
	@echo "building tools (cached for later runs)"
	@mkdir -p $(dir $(TOOLS)) && tmp=$$(mktemp -d $(dir $(TOOLS))tmp.XXXXXX) && \
	  GOBIN=$$tmp $(GO) -C tools/gen install tool && chmod 755 $$tmp && \
	  if [ -e $@ ]; then rm -rf $$tmp; else mv $$tmp $@; fi

$(RUNNER):
	@echo "building the test runner (cached for later runs)"
	@mkdir -p $(dir $(RUNNER)) && tmp=$$(mktemp -d $(dir $(RUNNER))tmp.XXXXXX) && \
	  GOBIN=$$tmp $(GO) -C tools/gen install gotest.tools/gotestsum && chmod 755 $$tmp && \
	  if [ -e $@ ]; then rm -rf $$tmp; else mv $$tmp $@; fi

.PHONY: $(OWN)
$(OWN):
	@mkdir -p $(OWN) && $(GO) -C tools/gen build -o $(CURDIR)/$(OWN)/ ./...

$(EMBEDDED): go.mod
	@cd internal/source/crd && $(GO) generate . && touch $(notdir $(patsubst %/,%,$(dir $(EMBEDDED))))/$(notdir $(EMBEDDED))
