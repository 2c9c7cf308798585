package file

import (
	"crypto/sha256"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source/standin"
)

// fallback returns the version to use in place of an invalid manifest, or nil. That is the object's last
// good version in the same file or, for a policy that fails closed, a stand-in. The stand-in also has the
// targets of the earlier versions, because the edit may have damaged the list of targets.
func fallback(key object.Key, raw []byte, previous, live *version) *version {
	if !standin.Needed(key.Kind) {
		return previous
	}
	manifests := [][]byte{raw}
	for _, v := range []*version{previous, live} {
		if v != nil {
			manifests = append(manifests, v.raw)
		}
	}
	policy, manifest, err := standin.New(key, manifests...)
	if err != nil { // not expected; the rejection still makes the previous version fail closed
		return previous
	}
	sum := sha256.Sum256(manifest)
	return &version{object: policy, content: sum, whole: sum, raw: manifest}
}
