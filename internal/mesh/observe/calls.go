package observe

import (
	"cmp"
	"maps"
	"net/http"
	"regexp"
	"slices"

	"aether.io/aether/internal/model/mesh"
)

// mergeAt is the number of paths at which a flow's siblings are first merged.
const mergeAt = 128

// The names that the CRD of AccessPolicy accepts.
var (
	methodName = regexp.MustCompile(`^[A-Z][-A-Z_]{0,31}$`)
	grpcPath   = regexp.MustCompile(`^/[A-Za-z_]\w*(\.[A-Za-z_]\w*)*/[A-Za-z_]\w{0,127}$`)
)

// maxGRPCPath keeps the service's name within the CRD's 192 characters.
const maxGRPCPath = 195

// Calls aggregates the calls to one pod. The zero value is empty.
type Calls struct {
	flows map[Flow]*paths
}

type paths struct {
	set    map[mesh.PathPattern]bool
	merged int // the size of set after the last merge
}

// Classify returns the flow of a call, and its path if the flow has paths.
func Classify(c mesh.Call, grpc, denied bool) (Flow, mesh.PathPattern) {
	f := Flow{Identity: c.Identity, Port: c.Port}
	visibility := c.Visibility()
	switch {
	case denied:
		f.Kind = Denied
	case c.Method == "":
		f.Kind = TCP
	case visibility == mesh.Opaque:
		f.Kind = Tunnel
	}
	if f.Kind != "" {
		return f, ""
	}
	if methodName.MatchString(c.Method) {
		f.Method = c.Method
	}
	switch {
	case visibility == mesh.MethodOnly:
		f.Kind = Unclear
		return f, ""
	case grpc && c.Method == http.MethodPost && len(c.Path) <= maxGRPCPath && grpcPath.MatchString(c.Path):
		f.Kind = GRPC
		return f, mesh.PathPattern(c.Path)
	case hasWildcard.MatchString(c.Path):
		f.Kind = Wildcard
		return f, mesh.PathPattern(c.Path[:min(len(c.Path), maxSegment)])
	}
	f.Kind = HTTP
	return f, patternOf(c.Path)
}

// Has reports whether Add would change nothing.
func (c *Calls) Has(f Flow, path mesh.PathPattern) bool {
	p := c.flows[f]
	return p != nil && p.set[path]
}

// Add records the result of Classify. It returns the change in the number of stored paths, which a merge lowers.
func (c *Calls) Add(f Flow, path mesh.PathPattern) (growth int) {
	if c.flows == nil {
		c.flows = map[Flow]*paths{}
	}
	if c.flows[f] == nil {
		c.flows[f] = &paths{set: map[mesh.PathPattern]bool{}}
	}
	p := c.flows[f]
	before := len(p.set)
	if p.set[path] = true; f.Kind == HTTP && len(p.set) >= max(mergeAt, 2*p.merged) {
		merged := Merge(slices.Collect(maps.Keys(p.set)), 0)
		clear(p.set)
		for _, pattern := range merged {
			p.set[pattern] = true
		}
		p.merged = len(merged)
	}
	return len(p.set) - before
}

// List returns the calls, sorted.
func (c *Calls) List() (list []Call) {
	for f, p := range c.flows {
		list = append(list, Call{Flow: f, Paths: slices.DeleteFunc(slices.Sorted(maps.Keys(p.set)), func(p mesh.PathPattern) bool { return p == "" })})
	}
	slices.SortFunc(list, func(a, b Call) int {
		return cmp.Or(cmp.Compare(a.Identity, b.Identity), cmp.Compare(a.Port, b.Port), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Method, b.Method))
	})
	return list
}
