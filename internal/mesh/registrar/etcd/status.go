package etcd

import (
	"fmt"
	"maps"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/fleet"
)

// Status returns the state of etcd and of each cluster.
func (b *Backend) Status() fleet.Registry {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := fleet.Registry{Publisher: b.leading, ReadError: text(b.failures.read), PublishError: text(b.failures.publish), SaveError: text(b.failures.save)}
	if s.ReadError == "" && b.mirror.overflow {
		s.ReadError = fmt.Sprintf("etcd holds more than %d clusters, and the others are ignored", maxClusters)
	}
	names := slices.AppendSeq([]string{b.name}, maps.Keys(b.imports.clusters))
	for name, c := range b.mirror.clusters {
		if c.manifest != nil || c.conflict {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		s.Clusters = append(s.Clusters, b.clusterStatus(name))
	}
	return s
}

// clusterStatus returns the state of one cluster. The caller holds mu.
func (b *Backend) clusterStatus(name string) fleet.Cluster {
	s := fleet.Cluster{Name: name, Local: name == b.name}
	var exports map[string]*meshv1.Export
	invalid := map[string]error{}
	if c := b.mirror.clusters[name]; c != nil {
		exports, s.NameConflict = c.valid(), c.conflict
		for service, e := range c.exports {
			invalid[service] = e.err
		}
		if c.overflow != nil {
			s.Invalid, s.FirstInvalid = 1, "the cluster "+c.overflow.Error()
		}
	}
	if c := b.imports.clusters[name]; c != nil {
		exports, s.StaleSince, s.StaleReason = c.exports, c.staleSince, c.staleReason
	}
	for service, e := range b.exports {
		if s.Local && e.err != nil {
			invalid[service] = e.err
		}
		if slices.Contains(e.overlapping, name) {
			s.Overlapping++
		}
	}
	maps.DeleteFunc(invalid, func(_ string, err error) bool { return err == nil })
	if len(invalid) > 0 {
		first := slices.Min(slices.Collect(maps.Keys(invalid)))
		s.Invalid, s.FirstInvalid = s.Invalid+len(invalid), fmt.Sprintf("Service %q: %v", first, invalid[first])
	}
	s.Services = len(exports)
	for _, export := range exports {
		for _, e := range export.GetEndpoints() {
			if e.GetReady() {
				s.Endpoints++
			}
		}
	}
	return s
}

func text(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// collector reports a Backend's status as metrics.
type collector struct {
	status                                           func() fleet.Registry
	failing, publisher                               *prometheus.Desc
	stale, endpoints, conflict, invalid, overlapping *prometheus.Desc
}

func newCollector(status func() fleet.Registry) collector {
	// The label is not "cluster", which many Prometheus setups add to every series.
	perCluster := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc(name, help, []string{"mesh_cluster"}, nil)
	}
	return collector{
		status:      status,
		failing:     prometheus.NewDesc("aether_registrar_etcd_failing", "1 while an operation of the etcd backend fails: read, publish or save.", []string{"operation"}, nil),
		publisher:   prometheus.NewDesc("aether_registrar_etcd_publisher", "1 on the replica that publishes the exported Services.", nil, nil),
		stale:       perCluster("aether_registrar_cluster_stale", "1 while the last known good records of a cluster are in use."),
		endpoints:   perCluster("aether_registrar_cluster_endpoints", "Ready endpoints that a cluster exports, counted once per Service port."),
		conflict:    perCluster("aether_registrar_cluster_name_conflict", "1 while two clusters have this name."),
		invalid:     perCluster("aether_registrar_cluster_invalid_exports", "Exports of a cluster that are ignored because they are invalid or too large."),
		overlapping: perCluster("aether_registrar_cluster_overlapping_services", "Services for which a cluster exports an address that is already in use."),
	}
}

// Describe implements prometheus.Collector.
func (c collector) Describe(out chan<- *prometheus.Desc) { prometheus.DescribeByCollect(c, out) }

// Collect implements prometheus.Collector. The local cluster is always listed, so every metric has a series.
func (c collector) Collect(out chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value int, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(value), labels...)
	}
	flag := func(d *prometheus.Desc, set bool, labels ...string) {
		if set {
			gauge(d, 1, labels...)
		} else {
			gauge(d, 0, labels...)
		}
	}
	s := c.status()
	flag(c.failing, s.ReadError != "", "read")
	flag(c.failing, s.PublishError != "", "publish")
	flag(c.failing, s.SaveError != "", "save")
	flag(c.publisher, s.Publisher)
	for _, cluster := range s.Clusters {
		flag(c.stale, cluster.Stale(), cluster.Name)
		flag(c.conflict, cluster.NameConflict, cluster.Name)
		gauge(c.endpoints, cluster.Endpoints, cluster.Name)
		gauge(c.invalid, cluster.Invalid, cluster.Name)
		gauge(c.overlapping, cluster.Overlapping, cluster.Name)
	}
}
