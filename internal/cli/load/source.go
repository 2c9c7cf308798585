package load

import (
	"cmp"
	"strings"

	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/model/abridge"
)

// Source names the origin of loaded objects.
type Source struct {
	Kind             SourceKind `json:"kind"`
	Paths            []string   `json:"paths,omitempty"`            // the files as given, or the manifest directory of an instance
	Context          string     `json:"context,omitempty"`          // the kubeconfig context; empty with a pod's ServiceAccount
	ReleaseNamespace string     `json:"releaseNamespace,omitempty"` // set for a cluster
}

// SourceKind is the type of a Source.
type SourceKind string

// Values of SourceKind.
const (
	FromFiles      SourceKind = "files"
	FromStandalone SourceKind = "standalone"
	FromCluster    SourceKind = "cluster"
)

// String describes the source in a few words.
func (s Source) String() string {
	paths := strings.Join(abridge.List(s.Paths, printer.MaxListed), ", ")
	switch {
	case s.Kind == FromCluster:
		return "cluster " + cmp.Or(s.Context, "of this pod") + ", release in " + s.ReleaseNamespace
	case s.Kind == FromStandalone:
		return "standalone instance of " + paths
	case paths == loader.Stdin:
		return "standard input"
	}
	return paths
}
