// Package source defines the stream of configuration changes that the controller consumes. Package
// kube produces it from the Kubernetes API, and package file from a directory of manifests. Both emit
// typed objects with defaults and server-set metadata, so consumers need not know which is in use.
//
// Sources validate each object on its own. They do not resolve references between objects.
package source

import (
	"fmt"
	"strings"
	"time"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/source/manifest"
)

// Batch holds the changes since the previous batch. It is immutable.
type Batch struct {
	Changes  []object.Change    // at most one per key, grouped by kind and sorted by namespace and name
	Mark     resource.Watermark // position after these changes
	Synced   bool               // true once the initial list is complete
	Problems []Problem          // all current problems, not only new ones, sorted
	Files    []string           // files whose changes caused the batch, sorted
	Noticed  time.Time          // when the source saw the earliest of these changes
}

// Severity describes how a problem affects the configuration in use.
type Severity = manifest.Severity

// Severities, most severe first.
const (
	Refused = manifest.Refused // the object is rejected; its last good version, if any, stays in effect
	Warning = manifest.Warning // the object is in effect but may not behave as intended
	Ignored = manifest.Ignored // the kind is unsupported, or is optional and has no usable CRD
)

// Problem is an error or warning about an object, a file or the source itself.
type Problem struct {
	Severity Severity  `json:"severity"`
	File     string    `json:"file"`               // relative to the manifest directory, or absolute if outside it; empty for the directory itself
	Document int       `json:"document,omitempty"` // 1-based index in the file; 0 for the whole file
	Object   string    `json:"object,omitempty"`   // Kind/namespace/name, if known
	Path     string    `json:"path,omitempty"`     // field path, if known
	Message  string    `json:"message"`
	Since    time.Time `json:"since"` // when this process first saw the problem; editing a manifest resets it
}

// String formats the problem on one line, without Since.
func (p Problem) String() string {
	s := p.File
	if p.Document > 0 {
		s += fmt.Sprintf(" document %d", p.Document)
	}
	if p.Object != "" {
		s = strings.TrimPrefix(s+" "+p.Object, " ") // objects from a cluster have no file
	}
	if s == "" {
		s = "directory"
	}
	if p.Path != "" {
		s += ": " + p.Path
	}
	return s + ": " + p.Message
}
