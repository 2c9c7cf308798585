# The statement coverage of the unit and component tests, including the programs that they start.

COVERAGE := $(CURDIR)/.build/coverage
# The packages whose tests run.
PACKAGES := ./...
# A program writes its counters only if its main package is instrumented.
COVER    := -cover -coverpkg=./internal/...,./cmd/...
# Matches the files that decide access.
ACCESS   := /internal/(identity|proxy/(authservice|waf)|envoy/(auth|mesh)|routing/(routepolicy/(auth|inspection)policy|podpolicy|credential)|mesh/(capture|agent/direct)|model/(htpasswd|mesh)|discovery/server)/

# Code that reviews tokens or stores the CA runs only against an API server.
WITH_API_SERVER = $(filter $(call packages,$(PACKAGES)),$(call packages,./internal/identity/... ./internal/controller/enrollment ./internal/controller/podowner))

# $(call measure,tag,packages) runs tests. go test would point GOCOVERDIR at a directory that it deletes.
measure = AETHER_PROGRAMS='$(COVERAGE)/bin' $(GOTESTSUM) $(TEST_ARGS) -timeout 40m -p 2 -parallel 4 -tags $(1) $(COVER) \
  -exec "env 'GOCOVERDIR=$(COVERAGE)/counters'" $(TESTFLAGS) $(2) -args '-test.gocoverdir=$(COVERAGE)/counters'

.PHONY: coverage coverage-report
coverage: component-programs cluster-programs ## report the coverage of the unit and component tests in .build/coverage (PACKAGES=patterns)
	@rm -rf '$(COVERAGE)' && mkdir -p '$(COVERAGE)/counters'
	@$(BUILD) $(COVER) -o '$(COVERAGE)/bin/' ./cmd/...
	@trap '$(MAKE) coverage-report' EXIT; \
	  $(if $(WITH_API_SERVER),$(call measure,cluster,$(WITH_API_SERVER));) \
	  $(call measure,component,$(PACKAGES))

coverage-report:
	@$(GO) tool covdata textfmt -i '$(COVERAGE)/counters' -o '$(COVERAGE)/profile.txt'
	@$(GO) tool covdata percent -i '$(COVERAGE)/counters' > '$(COVERAGE)/packages.txt'
	@$(GO) tool cover -html '$(COVERAGE)/profile.txt' -o '$(COVERAGE)/index.html'
	@awk -v access='$(ACCESS)' -f tools/make/coverage.awk '$(COVERAGE)/profile.txt' | tee '$(COVERAGE)/summary.txt'
