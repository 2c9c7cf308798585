# The tests that need no cluster. The top-level Makefile includes this file.

# Files with tests that need more than Go, such as Envoy, user namespaces or git.
COMPONENT_FILES := $(filter-out $(LONG_FILES),$(shell find . -name '*_component_test.go' -not -path './.build/*'))
# The go command and the tests use less CPU time when they collect garbage less often.
LESS_GC   := GOGC=300
# Many tests wait more than they compute, so more of them run at once than a small machine has cores.
# All runs have these flags, so that make check finds the results of make test in Go's cache.
RUN_TESTS  = $(TEST_ENV) $(LESS_GC) $(GOTESTSUM) $(TEST_ARGS) -timeout 20m -p 4 -parallel 4
# The race detector needs cgo. By default, a binary with the race detector sleeps for a second before it exits.
RACE_TEST  = CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(RUN_TESTS) -race -tags component
# Turns cgo off again for the binaries that tests build, and strips them so that they link faster.
# Go caches no result of a run with -exec.
WITHOUT_CGO := -exec "env CGO_ENABLED=0 'GOFLAGS=$(GOFLAGS) -ldflags=-s'"
# The component tests in make test. They need only Envoy, and cover what the demo omits: gRPC and Ingresses.
SMOKE := -run '^(TestUnaryCalls|TestStandard|TestCertificates|TestDefaults|TestAuthentication)$$' \
  ./test/component/grpcroute ./test/component/ingress
# These packages start no goroutines, which test/repo checks. The race detector would only slow their tests down.
SEQUENTIAL := ./test/repo ./api/... ./charts/... ./internal/model/... ./internal/routing/... ./internal/diagnose/... ./internal/migrate/... \
  ./internal/envoy/bootstrap ./internal/envoy/mesh ./internal/envoy/route ./internal/envoy/stage \
  ./internal/process/version ./internal/identity/deny ./internal/identity/svid ./internal/discovery \
  ./internal/source/crd/fetch ./internal/source/manifest/... ./internal/source/validate/... \
  ./internal/proxy/cgroup ./internal/proxy/xds/delta ./internal/proxy/xds/kind ./internal/proxy/xds/lastgood \
  ./internal/controller/provision/workload ./internal/controller/quarantine ./internal/controller/quarantine/store \
  ./internal/controller/status/summary ./internal/mesh/agent/budget ./internal/mesh/agent/lifecycle ./internal/mesh/agent/sets \
  ./internal/mesh/cleanup ./internal/mesh/launch ./internal/mesh/plan ./internal/mesh/registrar/join ./internal/mesh/sandbox \
  ./internal/cli/console/diagram ./internal/cli/printer ./internal/packaging/oci ./internal/packaging/sbom \
  ./test/bench/plot ./test/cluster/image ./test/cluster/node ./test/cluster/process ./test/component/features/example \
  ./test/framework/must ./test/framework/programs ./tools/catalog ./tools/crosscheck ./test/compat/released ./test/shard
# Three suites send thousands of generated objects, one set at a time, through the xDS server that the others also use.
NO_RACE    := $(SEQUENTIAL) ./test/component/fuzz/... ./test/component/ingress/... ./test/component/reference/...
# In these suites, Aether's goroutines run only in other processes, which the race detector does not see.
NO_RACE    += ./test/compat ./test/framework/testbed $(addprefix ./test/component/,backends features grpcroute protocol telemetry transfer)
# These packages start no goroutines, although their tests against Envoy do.
NO_RACE    += ./internal/envoy ./internal/envoy/check
# Unit tests of sizes and of many generated cases. Only make unit runs them: the race detector makes them much slower.
NO_RACE_TESTS := TestAllocationsAreKeptThroughRandomChanges TestAllocationsAreProportionalToReviewSize \
  TestContinuousInheritedEditsStayWithinRateLimit TestEnforcedPoliciesAllowEveryCallThatWasSeen TestEveryServedVersionCompiles \
  TestFastPathAgreesWithLibrary TestFiveThousandNamespacesFit TestItemsArriveBeforeTheRestIsRead \
  TestMeshConfigsThatDoNotFitAreReported TestProblemsPerFileAreLimited TestScaleUpWritesEachMeshConfigOnce \
  TestSimultaneousInstallsAreNeverBothActive TestThousandProxiesCauseFewWrites

packages = $(shell $(GO) list -e -find -tags component $(1))
# The packages in test/ wait the longest, so they start first.
RACE_PACKAGES      = $(filter-out $(call packages,$(NO_RACE)),$(call packages,./test/... ./...))
COMPONENT_PACKAGES = $(call packages,$(sort $(dir $(COMPONENT_FILES))))
# A pattern for -run or -skip that matches the given names.
exactly  = '^($(shell echo $(1) | tr ' ' '|'))$$'
# A pattern for the tests in the given files. A build tag alone also selects the unit tests of their packages.
tests-in = $(call exactly,$(sort $(shell grep -hoE '^func (Test|Fuzz)[A-Za-z0-9_]+' $(1) | cut -c6-)))

.PHONY: test
test: ## run the unit tests, the demo and a short set against real Envoy
	@$(STAGES) test-programs -- unit 'demo smoke-test'

.PHONY: test-programs
test-programs: build envoy $(RUNNER)

.PHONY: check
check: ## run static, docs, all component tests and the race detector (needs git history, a C compiler and user namespaces)
	@$(STAGES) 'check-generate component-programs' -- 'race-component-test race-unit-test' 'no-race-test lint cross-check generator-test check-shards lint-workflows docs' -- transfer-test

.PHONY: static
static: check-generate lint cross-check generator-test check-shards lint-workflows ## run the checks that start none of the programs under test

.PHONY: unit
unit: $(EMBEDDED) $(RUNNER) ## run the unit tests, without the race detector
	@$(RUN_TESTS) $(TESTFLAGS) ./...

.PHONY: smoke-test
smoke-test: test-programs
	@$(RUN_TESTS) -tags component $(TESTFLAGS) $(SMOKE)

.PHONY: unit-and-component
unit-and-component: unit no-race-test race-test transfer-test

.PHONY: no-race-test
no-race-test: component-programs $(RUNNER)
	@$(RUN_TESTS) -tags component -run $(call tests-in,$(COMPONENT_FILES)) $(TESTFLAGS) \
	  $(filter-out $(call packages,$(TRANSFER)),$(filter $(call packages,$(NO_RACE)),$(COMPONENT_PACKAGES)))

# Hundreds of exchanges at once need both cores of a small machine, or connections time out. Nothing runs beside them.
TRANSFER := ./test/component/transfer
.PHONY: transfer-test
transfer-test: test-programs
	@$(RUN_TESTS) -tags component $(TRANSFER) $(TESTFLAGS)

.PHONY: race-test race-component-test race-unit-test
race-test: race-component-test race-unit-test

race-component-test: component-programs $(RUNNER)
	@$(RACE_TEST) $(WITHOUT_CGO) $(TESTFLAGS) $(filter $(COMPONENT_PACKAGES),$(RACE_PACKAGES))

race-unit-test: test-programs
	@$(RACE_TEST) -skip $(call exactly,$(NO_RACE_TESTS)) $(TESTFLAGS) $(filter-out $(COMPONENT_PACKAGES),$(RACE_PACKAGES))

.PHONY: component
component: component-programs $(RUNNER) ## run the tests that need more than Go, such as a real Envoy
	@$(RACE_TEST) $(WITHOUT_CGO) -run $(call tests-in,$(COMPONENT_FILES)) $(TESTFLAGS) $(COMPONENT_PACKAGES)

.PHONY: component-programs
component-programs: build envoy $(CLUSTER)
	@$(CLUSTER) component-programs

.PHONY: compat-test
compat-test: build envoy ## check compatibility with the releases (RECORD=1 records their names again)
	$(TEST_ENV) $(GO) test -count=1 $(TEST_ARGS) -tags component $(TESTFLAGS) ./test/compat $(if $(RECORD),-run 'TestReleasedNamesStillExist' -record)

.PHONY: released-test
released-test: component-programs ## run the latest release's component tests against these programs (SUITES=names, TESTS=regexp)
	@mkdir -p '$(RESULTS)'
	@$(TEST_ENV) $(GO) run ./test/compat/released -events '$(RESULTS)/$@.json' -run '$(value TESTS)' $(SUITES)

.PHONY: generator-test
generator-test:
	$(GO) -C tools/gen test -count=1 $(TEST_ARGS) ./...
