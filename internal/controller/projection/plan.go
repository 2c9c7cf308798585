package projection

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/object"
)

// MaxStored limits the ConfigMap's size in etcd, in bytes, including managedFields. It leaves headroom
// below etcd's 1.5 MiB for other field managers.
const MaxStored = 1<<20 + 384<<10

// managedFieldOverhead is the size of a key's managedFields entry, excluding the key, in bytes.
const managedFieldOverhead = 16

// plan is the desired content of the ConfigMap.
type plan struct {
	text    map[string]string
	omitted []string // namespaces whose MeshConfig does not fit, sorted
}

// keyOf returns the ConfigMap key for a namespace.
func keyOf(release, namespace string) string {
	if namespace == release {
		return ReleaseKey
	}
	return keyPrefix + namespace + keySuffix
}

// choose selects the MeshConfigs that fit, given the bytes used by other writers. It takes the release
// namespace first, because all others inherit from it, then the rest by name, and stops at the first
// that does not fit. Every replica therefore makes the same choice.
func choose(entries map[string]*entry, release string, foreign int) plan {
	names := slices.SortedFunc(maps.Keys(entries), func(a, b string) int {
		if (a == release) != (b == release) {
			if a == release {
				return -1
			}
			return 1
		}
		return strings.Compare(a, b)
	})
	p := plan{text: map[string]string{}}
	content, stored := foreign, foreign
	for _, ns := range names {
		value := entries[ns].text
		if value == "" {
			continue
		}
		k := keyOf(release, ns)
		content += len(k) + len(value)
		stored += 2*len(k) + len(value) + managedFieldOverhead
		if len(p.omitted) > 0 || content > configmap.MaxContent || stored > MaxStored {
			p.omitted = append(p.omitted, ns)
			continue
		}
		p.text[k] = value
	}
	return p
}

// same reports whether the ConfigMap's managed keys are exactly want.
func same(s configmap.State, want map[string]string) bool {
	return len(s.BinaryKeys) == 0 && maps.Equal(s.Text, want)
}

// render sets the entry's text, once. An invalid MeshConfig with no known earlier version adopts the
// text first found in the ConfigMap, if that parses.
func (n *entry) render(stored string) error {
	first := !n.checked
	n.checked = true
	switch {
	case n.text != "":
		return nil
	case n.inEffect:
		text, err := meshconfig.Format(n.spec)
		if err != nil {
			return err
		}
		n.text = string(text)
	case first && stored != "":
		if _, _, err := meshconfig.Parse([]byte(stored)); err == nil {
			n.text = stored
		}
	}
	return nil
}

// outcome is the state after one sync, from which each MeshConfig's condition is derived.
type outcome struct {
	at      string           // ConfigMap name, for messages
	release string           // release namespace
	known   *configmap.State // nil if unknown
	omitted map[string]bool  // namespaces that do not fit
	total   int              // number of MeshConfigs to project
	fault   error            // why the sync failed, or nil
}

// condition returns an entry's Projected condition. known is false if it is not decided yet.
func (v outcome) condition(namespace string, n *entry) (c metav1.Condition, known bool) {
	key := keyOf(v.release, namespace)
	stored := v.known != nil && n.text != "" && v.known.Text[key] == n.text
	no := func(reason, format string, args ...any) (metav1.Condition, bool) {
		return metav1.Condition{Status: metav1.ConditionFalse, Reason: reason, Message: fmt.Sprintf(format, args...)}, true
	}
	switch {
	case n.rejected != "":
		effect := v.at + " is left unchanged"
		switch {
		case stored && n.inEffect:
			effect = fmt.Sprintf("the last good version stays in effect, under key %s of %s", key, v.at)
		case stored:
			effect = fmt.Sprintf("key %s of %s stays as it was before the controller started; Gateways in the namespace use inherited settings", key, v.at)
		case v.known != nil && n.text == "":
			effect = "no earlier version is known, so the namespace uses inherited settings"
		}
		return no(configv1.MeshConfigReasonInvalidConfig, "%s; %s", n.rejected, effect)
	case stored:
		return metav1.Condition{Status: metav1.ConditionTrue, Reason: configv1.MeshConfigReasonProjected, Message: fmt.Sprintf("key %s of %s", key, v.at)}, true
	case n.text != "" && v.omitted[namespace]:
		return no(configv1.MeshConfigReasonApplyFailed, "there is no room for key %s in %s, which holds %d of %d MeshConfigs: "+
			"the release namespace is stored first, then the others in name order", key, v.at, v.total-len(v.omitted), v.total)
	case v.fault != nil:
		return no(configv1.MeshConfigReasonApplyFailed, "%v; will retry", v.fault)
	}
	return metav1.Condition{}, false
}

// all returns every result that is decided.
func (v outcome) all(entries map[string]*entry) map[object.Key]Result {
	out := make(map[object.Key]Result, len(entries))
	for ns, n := range entries {
		c, known := v.condition(ns, n)
		if !known {
			continue
		}
		c.Type, c.ObservedGeneration = configv1.MeshConfigProjected, n.generation
		k := object.Key{Kind: object.MeshConfig, Namespace: ns, Name: configv1.MeshConfigName}
		out[k] = Result{Key: k, UID: n.uid, Generation: n.generation, Condition: c}
	}
	return out
}
