// Package source turns where configuration comes from into one stream of changes. Today
// that is a directory of manifests (Directory); the Kubernetes API will give the same
// batches. Manifests come in, typed objects with defaults and the metadata that a server
// would set go out, together with everything that is wrong at present. Nothing downstream
// knows which source it has.
//
// It does not interpret objects: a reference to nothing is none of its business.
package source

import (
	"fmt"
	"strings"
	"time"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/source/manifest"
)

// Batch is what changed since the batch before. It is immutable.
type Batch struct {
	Changes  []object.Change    // at most one a key, in the order of object.Kinds, then namespace and name
	Mark     resource.Watermark // position after these changes
	Synced   bool               // the initial list is complete with this batch; true from then on
	Problems []Problem          // everything that is wrong at present, sorted, not only what is new
	Files    []string           // those whose content or existence caused the batch, sorted
	Noticed  time.Time          // when the first of what caused it was noticed
}

// Severity is what a problem means for what is in effect.
type Severity = manifest.Severity

// The severities, the worst first.
const (
	Refused = manifest.Refused // what is written is not in effect; its last good version is, if there was one
	Warning = manifest.Warning // it is in effect, but not as its author may think
	Ignored = manifest.Ignored // a document of a kind that is not read
)

// Problem is one thing that is wrong with the source.
type Problem struct {
	Severity Severity  `json:"severity"`
	File     string    `json:"file"`               // relative to the directory, or absolute if it is none of its; empty if it is about the directory itself
	Document int       `json:"document,omitempty"` // place in the file, from 1; 0 if it is about the file
	Object   string    `json:"object,omitempty"`   // Kind/namespace/name, if known
	Path     string    `json:"path,omitempty"`     // of the field, if known
	Message  string    `json:"message"`
	Since    time.Time `json:"since"` // when this process first saw it of what is written; an object that is written anew has it anew
}

// String is the problem in one line, without Since.
func (p Problem) String() string {
	s := p.File
	if p.Document > 0 {
		s += fmt.Sprintf(" document %d", p.Document)
	}
	if p.Object != "" {
		s = strings.TrimPrefix(s+" "+p.Object, " ") // of what is in no file it is all there is
	}
	if s == "" {
		s = "directory"
	}
	if p.Path != "" {
		s += ": " + p.Path
	}
	return s + ": " + p.Message
}
