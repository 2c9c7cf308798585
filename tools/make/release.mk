# The version and the release artifacts. The top-level Makefile includes this file.

VERSION  := $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
REVISION := $(shell git rev-parse HEAD 2>/dev/null)
VERSION_PKG := aether.io/aether/internal/process/version
LDFLAGS  := -s -w -X $(VERSION_PKG).number=$(VERSION) -X $(VERSION_PKG).revision=$(REVISION)

DIST    := dist
RELEASE := $(GO) run ./tools/release -out '$(DIST)' -platforms '$(PLATFORMS)' -version '$(VERSION)' -revision '$(REVISION)' -ldflags '$(LDFLAGS)'

.PHONY: images
images: $(EMBEDDED) ## write container images and Helm values to dist/images/ (REGISTRY=host/path pushes; PLATFORMS=linux/arm64)
	@$(RELEASE) -registry '$(REGISTRY)' images

.PHONY: dist
dist: $(EMBEDDED) ## write program archives, packaged charts and checksums to dist/ (PLATFORMS, VERSION)
	@$(RELEASE) dist
