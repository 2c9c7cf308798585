package fleet

import "time"

// Member is the progress of one proxy toward a queried position in its scope's sequence of published
// changes.
type Member struct {
	Name      string // pod name
	UID       string // pod UID; empty if unknown
	Connected bool
	Reached   uint64    // last acknowledged position, capped at the queried one; 0 before the first Ack
	Lag       string    // a Lag constant; empty if the proxy has applied the queried position
	Since     time.Time // when the lag started; zero if the update has not been sent yet
	Detail    string    // Envoy's error, for LagRejected
}

// Behind reports whether the proxy has yet to apply the changes up to position: it has not
// acknowledged them, or the queried resources are rejected or still warming.
func (m Member) Behind(position uint64) bool {
	return m.Reached < position || m.Lag == LagRejected || m.Lag == LagPending
}

// Pod is a pod that runs a proxy.
type Pod struct {
	Name        string
	UID         string
	Since       time.Time // when the pod started running
	Terminating bool      // the pod is terminating

	Namespace, ServiceAccount string
}
