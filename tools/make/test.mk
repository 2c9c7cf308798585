# The tests that need no cluster. The top-level Makefile includes this file.

# Files with tests that need a real Envoy.
COMPONENT_FILES := $(filter-out $(LONG_FILES),$(shell find . -name '*_component_test.go' -not -path './.build/*' -not -path './tools/*'))
# The linker and the tests use about 15% less CPU time when they collect garbage less often.
LESS_GC   := GOGC=300
# Many tests wait more than they compute, so more of them run at once than a small machine has cores.
# The race detector needs cgo. -exec turns cgo off again for the binaries that tests build, and strips
# them so that they link faster. By default, a binary with the race detector sleeps for a second before it exits.
RACE_TEST := $(TEST_ENV) $(LESS_GC) CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(GOTESTSUM) $(TEST_ARGS) -timeout 20m -p 4 -parallel 4 \
             -race -exec "env CGO_ENABLED=0 'GOFLAGS=$(GOFLAGS) -ldflags=-s'"
# These packages start no goroutines, which style_test.go checks. The race detector would only slow their tests down.
SEQUENTIAL := . ./api/... ./charts/... ./internal/model/... ./internal/routing/... ./internal/diagnose/... ./internal/source/manifest/... ./internal/source/validate/...
# Three suites send thousands of generated objects, one set at a time, through the xDS server that the others also use.
NO_RACE    := $(SEQUENTIAL) ./test/component/fuzz/... ./test/component/ingress/... ./test/component/reference/...
# The other packages, for the given build flags. Those in test/ wait the longest, so they start first.
concurrent = $(filter-out $(shell $(GO) list -e -find $(1) $(NO_RACE)),$(shell $(GO) list -e -find $(1) ./test/... ./...))

.PHONY: test
test: ## run static, docs, the demo, and unit and component tests (no root)
	@$(STAGES) 'check-generate component-programs' -- race-test 'demo no-race-test lint cross-check generator-test lint-workflows docs'

.PHONY: static
static: check-generate lint cross-check generator-test lint-workflows ## run the checks that start none of the programs under test

.PHONY: unit
unit: build $(RUNNER) ## run the unit tests
	@$(LESS_GC) $(GOTESTSUM) $(TEST_ARGS) $(TESTFLAGS) $(NO_RACE)
	@$(RACE_TEST) $(TESTFLAGS) $(call concurrent)

.PHONY: unit-and-component
unit-and-component: no-race-test race-test

.PHONY: no-race-test
no-race-test: $(EMBEDDED) envoy $(RUNNER)
	@$(LESS_GC) $(GOTESTSUM) $(TEST_ARGS) -timeout 20m -tags component $(TESTFLAGS) $(NO_RACE)

.PHONY: race-test
race-test: component-programs $(RUNNER)
	@$(RACE_TEST) -tags component $(TESTFLAGS) $(call concurrent,-tags component)

.PHONY: component
component: component-programs $(RUNNER) ## run the tests that need a real Envoy
	@$(RACE_TEST) -tags component \
	  -run '^($(shell grep -hoE '^func Test[A-Za-z0-9_]+' $(COMPONENT_FILES) | grep -v TestMain | sed 's/^func //' | paste -sd'|'))$$' \
	  $(TESTFLAGS) $(sort $(dir $(COMPONENT_FILES)))

.PHONY: component-programs
component-programs: build envoy $(CLUSTER)
	@$(CLUSTER) component-programs

.PHONY: compat-test
compat-test: build envoy ## check compatibility with the releases (RECORD=1 records their names again)
	$(TEST_ENV) $(GO) test -count=1 $(TEST_ARGS) -tags component $(TESTFLAGS) ./test/compat $(if $(RECORD),-run TestReleasedNames -record)

.PHONY: generator-test
generator-test:
	$(GO) -C tools/gen test -count=1 $(TEST_ARGS) ./...
