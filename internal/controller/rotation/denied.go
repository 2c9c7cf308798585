package rotation

import (
	"slices"

	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
)

// WithoutDenied omits the clients and pods that are denied by SPIFFE ID or pod UID. They cannot connect,
// so every step would wait for them until its deadline. A client with a denied serial number stays,
// because it obtains another SVID.
func (f Fleet) WithoutDenied(list deny.List, domain svid.TrustDomain) Fleet {
	denied := func(identity, podUID string) bool {
		_, matches := list.Match(deny.Client{Identity: identity, PodUID: podUID})
		return matches
	}
	f.Clients = slices.DeleteFunc(slices.Clone(f.Clients), func(c fleet.Proxy) bool { return denied(c.Identity, c.PodUID) })
	f.Pods = slices.DeleteFunc(slices.Clone(f.Pods), func(p fleet.Pod) bool {
		id, err := svid.ForServiceAccount(domain, p.Namespace, p.ServiceAccount)
		if err != nil {
			return denied("", p.UID)
		}
		return denied(id.String(), p.UID)
	})
	return f
}
