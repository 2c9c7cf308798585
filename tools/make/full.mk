# The schedule of make e2e-full. The long scenarios run in two lanes. On two cores, a third makes tests time out.

.PHONY: e2e-full
e2e-full: ## run e2e and all long scenarios, which test/cluster/README.md lists (takes hours)
	@$(STAGES) e2e-full-programs -- 'cluster-self-test e2e long-lanes kernel-test chaos-floods'

# Builds before tests compete for the CPU, and downloads for the isolated lane. e2e gets the conformance suite.
.PHONY: e2e-full-programs
e2e-full-programs: e2e-programs earlier-releases
	@$(MAKE) cluster-programs cluster-packages SPIRE=1 PROFILE=production
	@$(GO) mod download

# The first lane downloads programs, so it has the host's network. It runs long-test last, which keeps that stage's
# load away from chaos. The conformance suite has one output directory, so its runs share a lane.
.PHONY: long-lanes
long-lanes:
	@$(STAGES) 'long-installed-test install-test cert-manager-test multi-cluster-test long-test' \
	  '$(addprefix isolated-,chaos-faults long-pods-stage production-test on-demand-test)'

isolated-%:
	@$(call isolated,$*) $*

.PHONY: long-installed-test
long-installed-test:
	@$(call on-new-cluster,mesh-upgrade-test database-test lockdown-test node-test demo-mesh spire-test)

.PHONY: long-pods-stage
long-pods-stage:
	@$(call on-new-cluster,long-pods-test)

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
