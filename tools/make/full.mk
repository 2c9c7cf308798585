# The schedule of make e2e-full. The long scenarios mostly wait, so three clusters run at once.

.PHONY: e2e-full
e2e-full: ## run e2e and all long scenarios, which test/cluster/README.md lists (takes hours)
	@$(STAGES) e2e-full-programs -- 'e2e long-lanes chaos-floods'

# Downloads what the isolated lanes need, except for the conformance suite, which e2e builds.
.PHONY: e2e-full-programs
e2e-full-programs: e2e-programs
	@$(MAKE) cluster-programs cluster-packages SPIRE=1 PROFILE=production
	@$(GO) mod download

# The first lane downloads programs, so it has the host's network. The conformance suite has one
# output directory, so its runs share a lane.
.PHONY: long-lanes
long-lanes:
	@$(STAGES) 'long-test cert-manager-test host-installed-test' \
	  'isolated-long-installed-test isolated-multi-cluster-test' \
	  'isolated-chaos-faults isolated-production-test isolated-on-demand-test'

isolated-%:
	@$(call isolated,$*) $*

.PHONY: host-installed-test
host-installed-test:
	@$(call on-new-cluster,database-test demo-mesh)

.PHONY: long-installed-test
long-installed-test:
	@$(call on-new-cluster,long-pods-test node-test spire-test)

.PHONY: on-demand-test
on-demand-test:
	@trap '$(CLUSTER) down' EXIT; $(MAKE) cluster-down conformance-on-demand

# These scenarios use all the CPU time of a small host, so nothing runs beside them.
FLOODS := noisy neighbor

.PHONY: chaos-faults chaos-floods
chaos-faults:
	@$(MAKE) chaos SKIP='$(FLOODS)'
chaos-floods:
	@$(MAKE) chaos TESTS='$(FLOODS)'
