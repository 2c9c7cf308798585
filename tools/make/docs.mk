# The manual as a searchable site. It needs only Python 3.10 and pip 22.3 or newer.

PYTHON    ?= python3
DOCS_VENV := $(CACHE)/docs/$(shell { $(PYTHON) --version; cat tools/docs/requirements.txt; } 2>/dev/null | $(SHA256) | cut -c1-16)
# Bytecode would be written next to the hooks. The notice about MkDocs 2 does not apply to the pinned version.
MKDOCS    := PYTHONDONTWRITEBYTECODE=1 NO_MKDOCS_2_WARNING=1 '$(DOCS_VENV)/bin/python' -m mkdocs
DOCS_ADDRESS ?= 127.0.0.1:8000

.PHONY: docs
docs: $(DOCS_VENV) ## build the manual into .build/site, and fail on a broken link or anchor
	@$(MKDOCS) build --strict

.PHONY: docs-serve
docs-serve: $(DOCS_VENV) ## preview the manual, and rebuild it on each edit (DOCS_ADDRESS=127.0.0.1:8000)
	@$(MKDOCS) serve --dev-addr '$(DOCS_ADDRESS)'

# The virtualenv has no pip of its own, because Debian ships that part of venv in a separate package.
# It is renamed when complete, so an interrupted installation is never used.
$(DOCS_VENV):
	@echo "installing MkDocs (cached for later runs)"
	@mkdir -p $(dir $@) && tmp=$$(mktemp -d $(dir $@)tmp.XXXXXX) && trap 'rm -rf $$tmp' EXIT && \
	  $(PYTHON) -m venv --without-pip $$tmp && \
	  $(PYTHON) -m pip --python $$tmp/bin/python install --quiet --disable-pip-version-check --no-deps --requirement tools/docs/requirements.txt && \
	  chmod 755 $$tmp && { [ -e $@ ] || mv $$tmp $@; }
