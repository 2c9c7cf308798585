package fleet

import (
	"fmt"
	"slices"
	"time"
)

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

// RegistryProblem is a fault of a mesh of several clusters, with its fix.
type RegistryProblem struct {
	Message, Fix string
	Severe       bool // endpoints are missing or no longer updated
}

// Problems returns the faults that the replica reports, causes first.
func (r Registry) Problems() (out []RegistryProblem) {
	add := func(has, severe bool, fix, format string, args ...any) {
		if has {
			out = append(out, RegistryProblem{Message: fmt.Sprintf(format, args...), Fix: fix, Severe: severe})
		}
	}
	const access = "check etcd, mesh.registrar.etcd, and the role of the client certificate's user"
	add(r.ReadError != "", true, access, "cannot read etcd: %s", r.ReadError)
	conflict := slices.ContainsFunc(r.Clusters, func(c Cluster) bool { return c.Local && c.NameConflict })
	add(r.PublishError != "" && r.ReadError == "" && !conflict, true, access, "cannot publish the exported Services: %s", r.PublishError)
	add(r.SaveError != "", false, "run helm upgrade to restore the ConfigMap and its Role", "cannot save the remote endpoints for a restart: %s", r.SaveError)
	for _, c := range r.Clusters {
		add(c.NameConflict, true, "give each cluster its own mesh.clusterName", "two clusters are named %s, and only the first is published", c.Name)
		add(c.Stale(), false, "restore etcd, or run aetherctl check in cluster "+c.Name, "the records of cluster %s are stale: %s", c.Name, c.StaleReason)
		add(c.Invalid > 0, true, "use one trust domain in all clusters, and stay within the limits in docs/reference/multi-cluster.md",
			"exports of cluster %s are ignored (%d): %s", c.Name, c.Invalid, c.FirstInvalid)
		add(c.Overlapping > 0, true, "give each cluster its own pod CIDRs",
			"cluster %s exports addresses that are already in use (Services: %d)", c.Name, c.Overlapping)
	}
	return out
}
