package resource

import "time"

// OwnTypePrefix is the type URL prefix of Aether-specific resources, such as the trust bundle. They
// are sent, versioned and persisted like other resources, but are never passed to Envoy.
const OwnTypePrefix = "type.googleapis.com/coxswain."

// ForEnvoy reports whether the named resource is passed to Envoy.
func (n Name) ForEnvoy() bool {
	return len(n.TypeURL) < len(OwnTypePrefix) || n.TypeURL[:len(OwnTypePrefix)] != OwnTypePrefix
}

// Update is a complete snapshot as received by a proxy: the changes and the resulting version. It is
// verified before it is passed on, so every hash matches its payload and Version matches the resulting
// set. Both lists are sorted by name, and a resource appears at most once.
type Update struct {
	Version string // version of the resulting set, including Aether-specific and rejected resources
	// Full means that all resources not in Changed are removed. Removed is then empty.
	Full    bool
	Changed []*Resource
	Removed []Name
	Mark    Watermark
}

// Outcome is Envoy's response to all of a proxy's current resources, not only those in the latest
// update.
type Outcome struct {
	Pending []Name      // accepted, still warming; sorted
	Refused []Rejection // rejected, so the previous content stays in use; sorted
}

// Received is a proxy's resource set exactly as the controller sent it. It includes rejected and
// Aether-specific resources, so that Version matches Resources.
type Received struct {
	Version   string      // empty if the proxy has never had any resources
	Resources []*Resource // sorted by name; read-only
	Refused   []Rejection // the Resources that Envoy rejected; sorted
	Mark      Watermark
}

// Observed is the state of a proxy's Envoy at a point in time.
type Observed struct {
	Version string // latest version that Envoy responded to; empty if none
	Outcome
	BoundPorts     []uint32 // listener TCP ports that have a listening socket, sorted
	EnvoyConnected bool
	EnvoyVersion   string // version reported by Envoy; empty until it first connects
	// Configured is true once the currently connected Envoy has applied a full snapshot, either from
	// the controller, from the last known good state, or from an earlier process.
	Configured bool
	// Inherited means that Envoy keeps a snapshot from an earlier process, which the last known good state lacks.
	// The other fields then describe that state, and not the snapshot.
	Inherited bool
	Mesh      MeshTrust
}

// MeshTrust describes the mesh certificates that Envoy has accepted. Its lists are sorted, read-only, and
// empty if Envoy has no such certificates.
type MeshTrust struct {
	Roots   []string // fingerprints of the roots that verify peers
	Issuers []string // authority key IDs of the SVIDs
	// NotAfter is when the first of the SVIDs expires, or zero.
	NotAfter time.Time
}
