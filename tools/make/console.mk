# The checks of the console's browser code. They need Node.js and Chromium; building Aether needs neither.

CONSOLE_TOOLS := $(CACHE)/console/$(shell $(SHA256) < tools/console/package-lock.json | cut -c1-16)
export AETHER_AXE := $(CONSOLE_TOOLS)/node_modules/axe-core/axe.min.js

# The packages are renamed when complete, so an interrupted installation is never used.
.PHONY: console-tools
console-tools:
	@command -v chromium chromedriver npm | wc -l | grep -qx ' *3' || { $(MAKE) $(CLUSTER) && $(CLUSTER) browser; }
	@[ -e $(CONSOLE_TOOLS) ] || { echo "installing the console's linters (cached for later runs)" && \
	  mkdir -p $(dir $(CONSOLE_TOOLS)) && tmp=$$(mktemp -d $(dir $(CONSOLE_TOOLS))tmp.XXXXXX) && trap 'rm -rf $$tmp' EXIT && \
	  cp tools/console/package*.json $$tmp && npm ci --prefix $$tmp --ignore-scripts --no-audit --no-fund --loglevel error && \
	  chmod 755 $$tmp && { [ -e $(CONSOLE_TOOLS) ] || mv $$tmp $(CONSOLE_TOOLS); }; }

.PHONY: lint-console
lint-console: console-tools ## e2e stage: type-check and lint the console's scripts and style sheets (needs Node.js)
	$(CONSOLE_TOOLS)/node_modules/.bin/tsc --project tools/console
	$(CONSOLE_TOOLS)/node_modules/.bin/biome ci --colors off --error-on-warnings --config-path tools/console/biome.json internal/cli/console/assets

.PHONY: screenshots
screenshots: ## regenerate the console's screenshots in docs/images/console (needs root; removes a running test cluster)
	@$(call on-new-cluster,screenshots-on-cluster)

.PHONY: screenshots-on-cluster
screenshots-on-cluster: console-tools
	@fc-list | grep -i '/inter' >/dev/null || { echo "the screenshots need the font Inter: install fonts-inter" >&2; exit 1; }
	$(CLUSTER_TEST) -run '^TestPodsConsole$$' $(TESTFLAGS) ./test/e2e/mesh -args -screenshots='$(CURDIR)/docs/images/console'

.PHONY: bench-console
bench-console: ## time the console with 10,000 routes and 1,000 Services, in standalone mode and on a cluster (needs root; removes a running test cluster)
	@$(call on-new-cluster,bench-console-on-cluster MESH=0)

.PHONY: bench-console-on-cluster
bench-console-on-cluster: console-tools
	$(CLUSTER_PLAIN) -run '^$$' -bench Console -benchtime 1x $(TESTFLAGS) ./test/e2e/console
