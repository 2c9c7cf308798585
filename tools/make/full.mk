# The shards of make e2e-full. Each target shard-NAME has its own setup, and should take at most 45 minutes on two cores.
# The nightly workflow runs the same list. See docs/contributing/testing.md.

ALL_SHARDS := $(shell sed -n 's/^shard-\([a-z0-9-]*\):.*/\1/p' tools/make/full.mk)
SHARDS     := $(ALL_SHARDS)
SHARD      := .build/shard
ifneq ($(filter-out $(ALL_SHARDS),$(SHARDS)),)
$(error SHARDS names $(filter-out $(ALL_SHARDS),$(SHARDS)), but the shards are: $(ALL_SHARDS))
endif

.PHONY: e2e-full e2e-full-status check-shards list-shards $(SHARD) $(addprefix shard-,$(ALL_SHARDS))
e2e-full: check-shards clusters-down ## run every test, in shards; a second call runs only what is missing (takes hours; SHARDS='a b')
	@exec $(SHARD) run $(SHARDS)

e2e-full-status: $(SHARD) ## print the recorded results for this code, and fail unless every shard has passed
	@$(SHARD) status $(SHARDS)

check-shards: $(SHARD) ## fail if no shard runs a test, or if a pattern matches no test
	@$(SHARD) check $(ALL_SHARDS)

list-shards: ## print the names of the shards
	@printf '%s\n' $(ALL_SHARDS)

$(SHARD):
	@$(GO) build -o $@ ./test/shard

# What CI runs.
shard-test: test
shard-check: check
shard-apiserver: lint-console apiserver-test
shard-installed: installed-test
shard-upgrade: upgrade-test chart-test

shard-released: released-test
shard-cluster: cluster-self-test
shard-install: install-test
shard-cert-manager: cert-manager-test
shard-multi-cluster: multi-cluster-test
shard-production: production-test
shard-on-demand: on-demand-test

shard-mesh-upgrade:
	@$(call on-new-cluster,mesh-upgrade-test)
shard-applications:
	@$(call on-new-cluster,database-test lockdown-test demo-mesh)
shard-nodes:
	@$(call on-new-cluster,node-test spire-test)
shard-pods-chart: earlier-releases
	@$(call on-new-cluster,long-pods-test PODS=$(CHART_PODS))
shard-pods-other: earlier-releases
	@$(call on-new-cluster,long-pods-test PODS='$(filter-out $(CHART_PODS),$(PODS))')

# A new package with long tests belongs to long-component or long-other, by its folder.
LONG_AGENT    := ./test/component/agent/
LONG_TRANSFER := ./test/component/transfer/
LONG_UPGRADE  := ./test/compat/ ./test/e2e/upgrade/
LONG_DIST     := ./test/e2e/dist/
LONG_REST     := $(filter-out $(LONG_AGENT) $(LONG_TRANSFER) $(LONG_UPGRADE) $(LONG_DIST),$(LONG))

shard-long-agent:
	@$(MAKE) long-test LONG='$(LONG_AGENT)'
shard-long-transfer:
	@$(MAKE) long-test LONG='$(LONG_TRANSFER)'
shard-long-upgrade:
	@$(MAKE) long-test LONG='$(LONG_UPGRADE)'
shard-long-dist:
	@$(MAKE) long-test LONG='$(LONG_DIST)'
shard-long-component:
	@$(MAKE) long-test LONG='$(filter ./test/component/%,$(LONG_REST))'
shard-long-other:
	@$(MAKE) long-test LONG='$(filter-out ./test/component/%,$(LONG_REST))'

# Patterns for the names of chaos scenarios. The upgrade starts from a release, because a recorded result must not
# depend on the parent commit.
ROLLOUTS := upgraded|rotated|skewed
FLOODS   := noisy neighbor

shard-chaos-rollouts:
	@$(MAKE) chaos TESTS='$(ROLLOUTS)' PREVIOUS=latest
shard-chaos-outages:
	@$(MAKE) chaos SKIP='$(ROLLOUTS)|$(FLOODS)'
shard-chaos-floods: chaos-floods

shard-kernel-rules: guest-self-test
	@$(call on-each-kernel,kernel-rules)
shard-kernel-mesh-floods: kernel-programs
	@$(call on-each-kernel,kernel-mesh-floods)
shard-kernel-gateway-floods: kernel-programs
	@$(call on-each-kernel,kernel-gateway-floods)

.PHONY: on-demand-test long-installed-test long-pods-stage chaos-faults chaos-floods
on-demand-test:
	@trap '$(CLUSTER) down' EXIT; $(MAKE) cluster-down conformance-on-demand
long-installed-test: shard-mesh-upgrade shard-applications shard-nodes
long-pods-stage: shard-pods-chart shard-pods-other
chaos-faults: shard-chaos-rollouts shard-chaos-outages
chaos-floods:
	@$(MAKE) chaos TESTS='$(FLOODS)'
