package etcd

import (
	"log/slog"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/registrar/join"
	"aether.io/aether/internal/process/logkey"
)

const reasonUnreachable = "etcd cannot be read"

// imports holds the exports of other clusters that are in use. They follow etcd only while etcd has a
// complete and current copy of a cluster. Otherwise the last known good exports stay in use, until etcd
// has been readable for the grace period without the cluster publishing again.
type imports struct {
	local    string // the cluster that is never imported
	grace    time.Duration
	log      *slog.Logger
	clusters map[string]*imported
	changed  map[string]bool // Services since the last call to drain
}

type imported struct {
	manifest *meshv1.Manifest
	exports  map[string]*meshv1.Export // by namespace/name; never modified

	staleReason string // empty while the exports follow etcd
	staleSince  time.Time
	expiry      time.Time // the end of the grace period; zero unless it is running
}

func newImports(local string, grace time.Duration, log *slog.Logger) *imports {
	return &imports{local: local, grace: grace, log: log, clusters: map[string]*imported{}, changed: map[string]bool{}}
}

// disconnect marks all clusters as stale and cancels their grace periods, because their registrars
// probably cannot reach etcd either.
func (x *imports) disconnect(now time.Time) {
	for _, c := range x.clusters {
		c.markStale(reasonUnreachable, now)
		c.expiry = time.Time{}
	}
}

func (c *imported) markStale(reason string, now time.Time) {
	if c.staleReason == "" {
		c.staleSince = now
	}
	c.staleReason = reason
}

// sync applies a new list of etcd. Only a list ends a grace period, because a silent watch does not prove
// that etcd is reachable.
func (x *imports) sync(m *mirror, now time.Time) {
	for name, c := range x.clusters {
		if !c.expiry.IsZero() && !now.Before(c.expiry) && c.whyStale(m.clusters[name]) != "" {
			x.log.Warn("removing the endpoints of a cluster that stopped publishing", logkey.Cluster, name, logkey.Reason, c.staleReason)
			x.replace(c, nil)
			delete(x.clusters, name)
		} else if m.clusters[name] == nil {
			x.update(name, nil, now)
		}
	}
	for name, contents := range m.clusters {
		x.update(name, contents, now)
	}
}

// update applies the contents of one cluster, which are nil if it has no keys.
func (x *imports) update(name string, from *contents, now time.Time) {
	c, known := x.clusters[name]
	if !known {
		c = &imported{}
	}
	switch reason := c.whyStale(from); {
	case name == x.local:
	case reason == "":
		if !known || c.staleReason != "" {
			x.log.Info("importing the endpoints of a cluster", logkey.Cluster, name)
		}
		x.replace(c, from.valid())
		c.manifest, c.staleReason, c.staleSince, c.expiry = from.manifest, "", time.Time{}, time.Time{}
		x.clusters[name] = c
	case known:
		if c.markStale(reason, now); c.expiry.IsZero() {
			c.expiry = now.Add(x.grace)
			x.log.Warn("keeping the last known good endpoints of a cluster", logkey.Cluster, name, logkey.Reason, reason, logkey.Duration, x.grace)
		}
	}
}

// whyStale returns why the contents of etcd must not replace the exports, or "".
func (c *imported) whyStale(from *contents) string {
	switch {
	case from == nil || from.manifest == nil:
		return "the cluster's records are missing from etcd"
	case from.overflow != nil:
		return "the cluster " + from.overflow.Error()
	case from.manifest.GetClusterUid() == c.manifest.GetClusterUid() && from.manifest.GetVersion() < c.manifest.GetVersion():
		return "etcd has older records than before, as after a restore"
	}
	return ""
}

func (x *imports) replace(c *imported, exports map[string]*meshv1.Export) {
	for name := range c.exports {
		if exports[name] == nil {
			x.changed[name] = true
		}
	}
	for name, export := range exports {
		if old := c.exports[name]; old != export && !proto.Equal(old, export) {
			x.changed[name] = true
		}
	}
	c.exports = exports
}

// nextExpiry returns the end of the first grace period, or limit if that is earlier.
func (x *imports) nextExpiry(limit time.Time) time.Time {
	for _, c := range x.clusters {
		if !c.expiry.IsZero() && c.expiry.Before(limit) {
			limit = c.expiry
		}
	}
	return limit
}

// drain returns all exports of each Service that changed since the last call.
func (x *imports) drain() map[string][]join.Export {
	out, clusters := make(map[string][]join.Export, len(x.changed)), slices.Sorted(maps.Keys(x.clusters))
	for name := range x.changed {
		out[name] = nil
		for _, cluster := range clusters {
			if export := x.clusters[cluster].exports[name]; export != nil {
				out[name] = append(out[name], join.Export{Cluster: cluster, Export: export})
			}
		}
	}
	clear(x.changed)
	return out
}

// snapshot returns the exports of the wanted Services.
func (x *imports) snapshot(wanted func(service string) bool) *meshv1.Imports {
	out := &meshv1.Imports{}
	for _, name := range slices.Sorted(maps.Keys(x.clusters)) {
		c := x.clusters[name]
		exports := maps.Clone(c.exports)
		maps.DeleteFunc(exports, func(service string, _ *meshv1.Export) bool { return !wanted(service) })
		out.Clusters = append(out.Clusters, &meshv1.ImportedCluster{Name: name, Manifest: c.manifest, Services: exports})
	}
	return out
}

// restore adds the clusters of a snapshot as stale ones. It validates them again, because the trust
// domain or the cluster's name may have changed.
func (x *imports) restore(saved *meshv1.Imports, trustDomain string, now time.Time) {
	for _, from := range saved.GetClusters() {
		if from.GetName() == x.local || CheckClusterName(from.GetName()) != nil {
			continue
		}
		exports := from.GetServices()
		maps.DeleteFunc(exports, func(name string, e *meshv1.Export) bool { return e == nil || checkExport(name, e, trustDomain) != nil })
		c := &imported{manifest: from.GetManifest(), staleReason: reasonUnreachable, staleSince: now}
		x.replace(c, exports)
		x.clusters[from.GetName()] = c
	}
}
