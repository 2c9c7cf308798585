# The version and the release artifacts. The top-level Makefile includes this file.

BASE_VERSION := $(shell sed -n 's/^const Base = "\(.*\)"/\1/p' internal/process/version/version.go)
# A development build is a SemVer prerelease, such as 1.2.3-dev.g1a2b3c4. The commit is part of it, so that
# each commit has its own image tag. Only a clean checkout of the release's Git tag gets the plain version.
DEV_VERSION  := $(BASE_VERSION)-dev$(addprefix .g,$(shell git describe --always --dirty --abbrev=7 --exclude='*' 2>/dev/null))
VERSION      := $(if $(filter v$(BASE_VERSION),$(shell git describe --tags --dirty --match='v$(BASE_VERSION)' 2>/dev/null)),$(BASE_VERSION),$(DEV_VERSION))
REVISION     := $(shell git rev-parse HEAD 2>/dev/null)
VERSION_PKG  := aether.io/aether/internal/process/version
LDFLAGS      := -s -w -X $(VERSION_PKG).number=$(VERSION) -X $(VERSION_PKG).revision=$(REVISION)

# A release uses exactly the toolchain in go.mod, so that it is reproducible and has the standard library
# that vulncheck checked. RELEASE_GO=local uses the installed Go instead.
RELEASE_GO ?= $(or $(shell sed -n 's/^toolchain //p' go.mod),go$(shell sed -n 's/^go //p' go.mod))

DIST    := dist
RELEASE := $(GO) run ./tools/release -out '$(DIST)' -platforms '$(PLATFORMS)' -version '$(VERSION)' -revision '$(REVISION)' -ldflags '$(LDFLAGS)'

.PHONY: version
version: ## print the version of this build
	@echo '$(VERSION)'

.PHONY: images
images: $(EMBEDDED) ## write container images and Helm values to dist/images/ (REGISTRY=host/path pushes; PLATFORMS=linux/arm64)
	@$(RELEASE) -registry '$(REGISTRY)' images

.PHONY: dist
dist: $(EMBEDDED) ## write program archives, packaged charts and checksums to dist/ (PLATFORMS, VERSION, REGISTRY)
	@$(RELEASE) -registry '$(REGISTRY)' dist

.PHONY: release
release: $(EMBEDDED) ## write a version's images, charts, archives, SBOMs and checksums to dist/release-VERSION/ (VERSION=1.2.3, REGISTRY, PLATFORMS)
	@GOTOOLCHAIN=$(RELEASE_GO) $(RELEASE) -registry '$(REGISTRY)' release

# Only the command line sets it.
TIMEOUT := 10m

.PHONY: install
install: $(EMBEDDED) ## build, and install or upgrade Aether on the current kubectl context (REGISTRY=host/path unless it is kind; VALUES=file)
	@$(RELEASE) -registry '$(REGISTRY)' -values '$(VALUES)' -timeout '$(TIMEOUT)' install

.PHONY: kind-test
kind-test: ## install Aether on a new kind cluster and send a request (needs Docker, kind, kubectl and Helm)
	test/e2e/dist/kind.sh
