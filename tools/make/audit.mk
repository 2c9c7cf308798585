# Checks of the dependencies and of the GitHub workflows. The top-level Makefile includes this file.
# The tools are pinned here instead of in a go.mod, so that they do not affect any module's versions.

GOVULNCHECK_VERSION := v1.11.0
ACTIONLINT_VERSION  := v1.7.12

# govulncheck can only read the Go versions that its own compiler knows, so the path includes that version.
AUDIT       := $(CACHE)/audit/$(shell $(GO) env GOVERSION | cut -d' ' -f1)
GOVULNCHECK := $(AUDIT)/govulncheck-$(GOVULNCHECK_VERSION)
ACTIONLINT  := $(AUDIT)/actionlint-$(ACTIONLINT_VERSION)

# VULNDB is the URL of a vulnerability database. "module" reads the reports in the latest version of
# golang.org/x/vulndb instead. That version is not pinned, because an old one would hide findings.
VULNDB    ?= https://vuln.go.dev
VULNFLAGS ?=

# Checks what is released: the programs, for Linux, where all of them build, and the API packages.
# The standard library is that of the toolchain that `make release` uses.
.PHONY: vulncheck
vulncheck: $(EMBEDDED) $(GOVULNCHECK) ## check the programs for known vulnerabilities (VULNDB=module needs only a Go module proxy)
	@db='$(VULNDB)'; if [ "$$db" = module ]; then \
	  db=file://$$($(GO) mod download -json golang.org/x/vulndb@latest | sed -n 's/^[[:space:]]*"Dir": "\(.*\)",$$/\1/p')/data/osv; \
	fi; \
	GOTOOLCHAIN=$(RELEASE_GO) GOOS=linux $(GOVULNCHECK) -db "$$db" -show version $(VULNFLAGS) ./cmd/... ./api/...

.PHONY: lint-workflows
lint-workflows: $(ACTIONLINT) ## check the GitHub workflows with actionlint
	$(ACTIONLINT) .github/workflows/*.yaml

# Builds the package $(1) in a temporary directory and renames it, so an interrupted build is never used.
install-audit-tool = echo "building $(notdir $@) (cached for later runs)" && \
  mkdir -p $(AUDIT) && tmp=$$(mktemp -d $(AUDIT)/tmp.XXXXXX) && trap 'rm -rf "$$tmp"' EXIT && \
  GOBIN=$$tmp $(GO) install $(1) && mv "$$tmp"/* $@

$(GOVULNCHECK):
	@$(call install-audit-tool,golang.org/x/vuln/cmd/govulncheck@$(GOVULNCHECK_VERSION))

$(ACTIONLINT):
	@$(call install-audit-tool,github.com/rhysd/actionlint/cmd/actionlint@$(ACTIONLINT_VERSION))
