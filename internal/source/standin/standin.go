// Package standin builds the replacement for an invalid policy of a kind that fails closed. Dropping such
// a policy would open its targets, and its last good version may allow what the invalid one was meant to
// deny. The stand-in has only the targets and the field binding, or the pod selector, so the routing
// graph makes the requests to those targets or pods fail.
package standin

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
)

// maxTargets limits the targets of a stand-in, which grow with each invalid edit.
const maxTargets = 256

// target is an entry of spec.targetRefs.
type target struct {
	Group       string `json:"group"`
	Kind        string `json:"kind"`
	Name        string `json:"name"`
	SectionName string `json:"sectionName,omitempty"`
}

type standInSpec struct {
	TargetRefs []target `json:"targetRefs"`
	Binding    bool     `json:"binding,omitempty"`
	// DirectResponse is for a kind whose policies do nothing if they only have targets.
	DirectResponse json.RawMessage `json:"directResponse,omitempty"`
}

// Needed reports whether an invalid object of the kind needs a stand-in.
func Needed(kind object.Kind) bool {
	d, _ := routing.Describe(kind)
	return d.FailClosed
}

// New returns a policy with the targets that can be read from any of the given JSON manifests, and that
// policy's own manifest. It is binding if one of them may be. A policy that selects pods depends only on the
// first manifest. The manifests may be malformed or nil.
func New(k object.Key, manifests ...[]byte) (policy object.Object, manifest []byte, err error) {
	d, _ := routing.Describe(k.Kind)
	var targets []target
	for _, m := range manifests {
		for _, t := range targetsOf(m) {
			if len(targets) < maxTargets && !slices.Contains(targets, t) {
				targets = append(targets, t)
			}
		}
	}
	root := map[string]any{
		"apiVersion": d.Resource.GroupVersion().String(), "kind": k.Kind,
		"metadata": map[string]string{"namespace": k.Namespace, "name": k.Name},
		"spec":     standInSpec{targets, slices.ContainsFunc(manifests, mayBind), failure(d)},
	}
	if d.SelectsPods() {
		root["spec"] = podSpecOf(k.Kind, manifests[0])
	}
	manifest, err = json.Marshal(root)
	if policy = d.New(); err == nil {
		err = json.Unmarshal(manifest, policy)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("build the stand-in for %s: %w", k, err)
	}
	return policy, manifest, nil
}

// mayBind reports whether a JSON manifest has the field binding with any value but false. It tolerates wrong
// indentation and letter case.
func mayBind(manifest []byte) bool {
	var root struct{ Spec, Binding json.RawMessage } // not the metadata, whose labels have arbitrary names
	if json.Unmarshal(manifest, &root) != nil {
		return false
	}
	return root.Binding != nil && string(root.Binding) != "false" ||
		slices.ContainsFunc(bindingField.FindAllSubmatch(root.Spec, -1), func(m [][]byte) bool { return len(m[1]) == 0 })
}

var bindingField = regexp.MustCompile(`(?i)[{,]\s*"binding"\s*:\s*("?false)?`)

// HasTargets reports whether a target can be read from a JSON manifest.
func HasTargets(manifest []byte) bool { return len(targetsOf(manifest)) > 0 }

// targetsOf tolerates the usual mistakes: the singular field name, a missing list, wrong indentation,
// wrong letter case and a wrong group. An unreadable sectionName selects the whole object.
func targetsOf(manifest []byte) (targets []target) {
	var root map[string]any
	if json.Unmarshal(manifest, &root) != nil {
		return nil
	}
	spec, _ := root["spec"].(map[string]any)
	for _, value := range []any{spec["targetRefs"], spec["targetRef"], root["targetRefs"]} {
		list, isList := value.([]any)
		if !isList {
			list = []any{value}
		}
		for _, item := range list {
			fields, _ := item.(map[string]any)
			kind, _ := fields["kind"].(string)
			name, _ := fields["name"].(string)
			section, _ := fields["sectionName"].(string)
			if kind = targetKind(kind); kind != "" && name != "" {
				targets = append(targets, target{Group: gatewayv1.GroupName, Kind: kind, Name: name, SectionName: section})
			}
		}
	}
	return targets
}

// targetKind returns the correct spelling of a Gateway API kind, or "".
func targetKind(name string) string {
	for _, d := range routing.Kinds() {
		if (d.IsRoute() || d.Kind == object.Gateway || d.Kind == object.ListenerSet) && strings.EqualFold(name, string(d.Kind)) {
			return string(d.Kind)
		}
	}
	return ""
}
