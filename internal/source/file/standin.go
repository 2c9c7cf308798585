package file

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source/manifest"
	"aether.io/aether/internal/source/standin"
)

// fallback returns the version to use in place of an invalid manifest, or nil. That is the object's last
// good version in the same file or, for a policy that fails closed, a stand-in. The stand-in also has the
// targets of the earlier versions, because the edit may have damaged the list of targets.
func fallback(key object.Key, raw []byte, previous, live *version) *version {
	var good []byte
	if previous != nil {
		good = previous.raw
	}
	if !standin.Needed(key.Kind) && !standin.Exposes(key.Kind, raw, good) {
		return previous
	}
	// The state directory uses the key in file names. Such a key never had a good version.
	if strings.ContainsAny(key.Name, "/\x00") || len(validation.IsDNS1123Label(key.Namespace)) > 0 {
		return nil
	}
	manifests := [][]byte{raw}
	for _, v := range []*version{previous, live} {
		if v != nil {
			manifests = append(manifests, v.raw)
		}
	}
	policy, text, err := standin.New(key, manifests...)
	if err != nil { // not expected; the rejection still makes the previous version fail closed
		return previous
	}
	sum := sha256.Sum256(text)
	return &version{object: policy, content: sum, whole: sum, raw: text, standIn: true}
}

// closePolicies declares stand-ins for the new, changed and malformed policies of a file with a syntax error.
// The file's other objects keep their previous versions.
func (x *index) closePolicies(f *file, policies []manifest.Document, t *touched) {
	before, standIns := f.byKey(), map[object.Key]*declaration{}
	var added []*declaration
	for i := range policies {
		key, raw := policies[i].Key, policies[i].Raw
		if key.Kind == object.Ingress { // see closeIngresses
			continue
		}
		var previous *version
		if c := before[key]; c != nil {
			previous = c.good
		}
		if standIns[key] != nil || previous != nil && bytes.Equal(previous.raw, raw) {
			continue
		}
		v := fallback(key, raw, previous, x.live[key])
		if v != nil && !v.standIn { // the last good version exposes nothing
			continue
		}
		if key.Name == "" || v == nil || !standin.HasTargets(v.raw) {
			f.policyNote = fmt.Sprintf("; the name or targets of one %s cannot be read, so that policy protects nothing", key.Kind)
			continue
		}
		standIns[key] = &declaration{key: key, file: f, raw: v.raw, good: v, salvaged: true, findings: []manifest.Finding{{
			Severity: manifest.Refused, Message: fmt.Sprintf("%s has a syntax error in document %d", f.path, f.doc),
		}}}
		added = append(added, standIns[key])
	}
	if len(added) == 0 {
		return
	}
	names := added[0].key.String()
	if len(added) > 1 {
		names += fmt.Sprintf(" and %d more", len(added)-1)
	}
	f.policyNote += "; requests to the targets of " + names + " fail"
	others := slices.DeleteFunc(slices.Clone(f.declarations), func(c *declaration) bool { return standIns[c.key] != nil })
	x.setDeclarations(f, append(others, added...), t)
	clear(f.sum[:]) // the previous content must be parsed again if it returns
}
