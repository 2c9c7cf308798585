// Package crds embeds the CustomResourceDefinitions of config.aether.io. `make generate` generates
// them from api/config/v1. The chart in this directory installs them, and standalone mode validates
// objects against them.
package crds

import "embed"

// Dir is the directory in FS that contains the CRDs. The files are plain YAML without Helm template
// actions.
const Dir = "templates"

// FS holds one YAML file per CustomResourceDefinition, in Dir.
//
//go:embed templates/*.yaml
var FS embed.FS
