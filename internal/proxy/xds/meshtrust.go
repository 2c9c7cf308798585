package xds

import (
	"encoding/hex"
	"slices"

	"aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds/lastgood"
)

// meshSecrets describes each committed secret that holds mesh certificates. A secret that Envoy has not
// subscribed to counts as accepted, because Envoy can only get this version of it.
type meshSecrets map[resource.Name]resource.MeshTrust

// newMeshSecrets returns nil, which describes no secret, for an external CA.
func newMeshSecrets(externalCA bool) meshSecrets {
	if externalCA {
		return nil
	}
	return meshSecrets{}
}

// update reads the named resources from the image, and reports whether any is a mesh secret.
func (m meshSecrets) update(im *lastgood.Image, names []resource.Name) (changed bool) {
	for _, name := range names {
		if m == nil || !mesh.IsSecret(name) {
			continue
		}
		changed = true
		r := im.Resources[name]
		if _, refused := im.Refused[name]; refused {
			r = im.Fallback[name]
		}
		if r == nil {
			delete(m, name)
			continue
		}
		roots, leaf := mesh.Certificates(r)
		t := resource.MeshTrust{Roots: svid.NewBundle(roots...).Fingerprints()}
		if leaf != nil {
			t.Issuers = []string{hex.EncodeToString(leaf.AuthorityKeyId)}
		}
		if leaf != nil && len(leaf.URIs) > 0 { // a placeholder has no SPIFFE ID
			t.NotAfter = leaf.NotAfter
		}
		m[name] = t
	}
	return changed
}

// trust combines all secrets. Only one of them holds roots.
func (m meshSecrets) trust() (all resource.MeshTrust) {
	for _, t := range m {
		all.Roots, all.Issuers = append(all.Roots, t.Roots...), append(all.Issuers, t.Issuers...)
		if !t.NotAfter.IsZero() && (all.NotAfter.IsZero() || t.NotAfter.Before(all.NotAfter)) {
			all.NotAfter = t.NotAfter
		}
	}
	slices.Sort(all.Issuers)
	all.Issuers = slices.Compact(all.Issuers)
	return all
}
