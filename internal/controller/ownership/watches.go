package ownership

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/model/abridge"
)

// Watches is the GatewayClass and the namespaces that a release claims.
type Watches struct {
	// Class is the name of the release's GatewayClass.
	Class string `json:"gatewayClass"`
	// Namespaces is sorted and includes the release namespace. Nil claims all namespaces, and with
	// them every GatewayClass that has Aether's controller name.
	Namespaces []string `json:"namespaces,omitempty"`
}

// encode returns the value of the Lease annotation.
func (w Watches) encode() string {
	out, _ := json.Marshal(w) //nolint:errchkjson // strings
	return string(out)
}

// parse decodes the Lease annotation. It ignores unknown fields, which newer versions may add.
func parse(text string) (Watches, error) {
	var w Watches
	if err := json.Unmarshal([]byte(text), &w); err != nil {
		return Watches{}, fmt.Errorf("parse the watches annotation: %w", err)
	}
	slices.Sort(w.Namespaces)
	w.Namespaces = slices.Compact(w.Namespaces)
	return w, nil
}

// name returns the Lease name. It depends on the claim, so old and new replicas use separate Leases
// during an upgrade that changes it.
func (w Watches) name() string { return nameOf(w.encode()) }

// nameOf hashes the raw annotation, so that it also covers fields unknown to this version.
func nameOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "aether-release-" + hex.EncodeToString(sum[:5])
}

// item is a GatewayClass or a namespace, which only one release can own.
type item struct{ class, namespace string }

// everywhere stands for all namespaces.
const everywhere = "*"

func (i item) String() string {
	switch {
	case i.class != "":
		return "GatewayClass " + i.class
	case i.namespace == everywhere:
		return "all namespaces"
	}
	return "namespace " + i.namespace
}

// has reports whether w claims an item.
func (w Watches) has(i item) bool {
	if i.class != "" {
		return w.Class == i.class
	}
	return w.Namespaces == nil || slices.Contains(w.Namespaces, i.namespace)
}

// common returns the items that both a and b claim, sorted.
func common(a, b Watches) []item {
	var out []item
	if a.Class == b.Class && a.Class != "" {
		out = append(out, item{class: a.Class})
	}
	switch {
	case a.Namespaces == nil && b.Namespaces == nil:
		return append(out, item{namespace: everywhere})
	case a.Namespaces == nil:
		a, b = b, a
	}
	for _, n := range a.Namespaces {
		if i := (item{namespace: n}); b.has(i) {
			out = append(out, i)
		}
	}
	return out
}

// Overlap names the GatewayClass and the namespaces that both releases claim. It is empty if there are none.
func (w Watches) Overlap(other Watches) string { return names(common(w, other)) }

// maxNamed limits the number of items listed in a message.
const maxNamed = 5

// names formats items for a message.
func names(items []item) string {
	var out []string
	for _, i := range items {
		out = append(out, i.String())
	}
	return strings.Join(abridge.List(out, maxNamed), ", ")
}
