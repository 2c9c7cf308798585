package fleet

import "time"

// Registry is one registrar replica's view of the clusters that share an etcd. It has no clusters with
// the registry backend kubernetes.
type Registry struct {
	Publisher    bool      `json:"publisher"`              // this replica writes the local cluster's exports
	ReadError    string    `json:"readError,omitempty"`    // why etcd cannot be read
	PublishError string    `json:"publishError,omitempty"` // why the local cluster's exports cannot be written
	SaveError    string    `json:"saveError,omitempty"`    // why remote records would not survive a restart
	Clusters     []Cluster `json:"clusters"`               // sorted by name
}

// Cluster is the state of one cluster's exports.
type Cluster struct {
	Name      string `json:"name"`
	Local     bool   `json:"local,omitempty"`
	Services  int    `json:"services"`
	Endpoints int    `json:"endpoints"` // ready endpoints, counted once per Service port
	// StaleSince is set while the last known good records are in use, and StaleReason is the cause.
	StaleSince  time.Time `json:"staleSince,omitzero"`
	StaleReason string    `json:"staleReason,omitempty"`
	// NameConflict means that two clusters have this name. Only the first is published.
	NameConflict bool `json:"nameConflict,omitempty"`
	// Invalid counts the exports that are ignored, and FirstInvalid explains the first of them.
	Invalid      int    `json:"invalid,omitempty"`
	FirstInvalid string `json:"firstInvalid,omitempty"`
	// Overlapping counts the Services with an endpoint that is ignored because its address is in use.
	Overlapping int `json:"overlapping,omitempty"`
}

// Stale reports whether the cluster's records may be out of date.
func (c Cluster) Stale() bool { return c.StaleReason != "" }
