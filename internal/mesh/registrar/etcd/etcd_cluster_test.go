//go:build cluster

package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/test/cluster/pki"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// rarelySync leaves changes and failures to the watch.
func rarelySync(c *Config) { c.Local.SyncInterval = time.Hour }

// enableAuth creates the users and roles of docs/guides/multi-cluster.md.
func (r *rig) enableAuth(clusters ...string) {
	ctx := r.t.Context()
	check := func(_ any, err error) { r.t.Helper(); must.NoError(r.t, err) }
	grant := func(role, prefix string, p clientv3.PermissionType) {
		check(r.admin.RoleGrantPermission(ctx, role, prefix, clientv3.GetPrefixRangeEnd(prefix), p))
	}
	for _, name := range append(clusters, "root") {
		check(r.admin.UserAddWithOptions(ctx, name, "", &clientv3.UserAddOptions{NoPassword: true}))
		check(r.admin.RoleAdd(ctx, name))
		check(r.admin.UserGrantRole(ctx, name, name))
		grant(name, rootPrefix, clientv3.PermissionType(clientv3.PermRead))
		grant(name, clusterPrefix(name), clientv3.PermissionType(clientv3.PermReadWrite))
	}
	check(r.admin.AuthEnable(ctx))
}

func TestExportedServicesMerge(t *testing.T) {
	r := newRig(t)
	r.enableAuth("east", "west")
	east, west := r.pair(rarelySync)
	east.api.setEndpoints()
	east.await("[west/10.2.0.1]")
	west.await("[10.2.0.1]")

	west.api.setEndpoints("10.2.0.1", "10.2.0.2")
	east.await("[west/10.2.0.1 west/10.2.0.2]")
	east.awaitMetric("aether_registrar_cluster_endpoints west 2")
	west.api.addPod("10.2.0.2", corev1.ConditionFalse)
	east.await("[west/10.2.0.1]")

	for _, p := range []*replica{east, west} { // both clusters must export the Service
		p.api.setService(false)
		east.await("[]")
		p.api.setService(true)
		east.await("[west/10.2.0.1]")
	}
	r.start("north", newAPI(t), func(c *Config) { c.TLS = r.files("west") }).awaitStatus("permission denied")
}

func TestRemoteRecordsCannotDisplaceLocalOnes(t *testing.T) {
	r := newRig(t)
	east, _ := r.pair()
	east.keeps("10.1.0.1 ")
	put := func(key string, value []byte) { r.do(clientv3.OpPut(clusterPrefix("north")+key, string(value))) }
	put(servicesPrefix+"shop/cart", exportOf(endpoint("10.1.0.1"), endpoint("10.3.0.1"), endpoint("10.3.0.2")))
	put(servicesPrefix+"shop/unknown", exportOf(endpoint("10.3.0.3")))
	put(manifestKey, encode(&meshv1.Manifest{Version: 1}))
	east.await("[10.1.0.1 north/10.3.0.1 north/10.3.0.2 west/10.2.0.1]")
	east.awaitMetric("aether_registrar_cluster_overlapping_services north 1")
	east.api.addPod("10.3.0.2", corev1.ConditionFalse)
	east.await("[10.1.0.1 north/10.3.0.1 west/10.2.0.1]")
	if got := east.names(); got != "[10.1.0.1 shop/cart]" {
		t.Errorf("the records are %s", got)
	}

	plaintext := endpoint("10.3.0.1")
	plaintext.Identity = ""
	put(servicesPrefix+"shop/cart", exportOf(plaintext))
	east.await("[10.1.0.1 west/10.2.0.1]")
	east.awaitStatus(`Invalid:1 FirstInvalid:Service "shop/cart": endpoints[0].identity`)
}

func TestManyServicesArePublishedInBatches(t *testing.T) {
	r := newRig(t)
	a := newAPI(t)
	for i := range 2 * maxOperations {
		s := cart(true)
		s.Name = fmt.Sprint("cart-", i)
		a.add("services", "ADDED", s)
	}
	r.start("west", a).awaitStatus("Name:west Local:true Services:201")
	r.start("east", newAPI(t)).awaitStatus("Name:west Local:false Services:201")
}

func TestRolloutRewritesNoExport(t *testing.T) {
	r := newRig(t)
	east, west := r.pair()
	east.keeps("west/10.2.0.1")
	revision := func() int64 {
		return r.do(clientv3.OpGet(clusterPrefix("west") + servicesPrefix + "shop/cart")).Get().Kvs[0].ModRevision
	}
	before := revision()
	next := r.start("west", west.api)
	next.await("[10.2.0.1 east/10.1.0.1]")
	if next.status().Publisher {
		t.Error("two replicas publish")
	}
	west.stop()
	next.awaitStatus("Publisher:true")
	next.stop() // no replica runs
	last := r.start("west", west.api)
	last.awaitStatus("Publisher:true")
	if after := revision(); after != before {
		t.Errorf("the export's revision changed from %d to %d", before, after)
	}
	west.api.setEndpoints("10.2.0.1", "10.2.0.2")
	east.await("[10.1.0.1 west/10.2.0.1 west/10.2.0.2]")
}

func TestLeasesOutliveAPublisherButNotItsCluster(t *testing.T) {
	r := newRig(t)
	short := func(c *Config) { c.LeaseTTL = 4 * time.Second }
	east, west := r.pair(short)
	next := r.start("west", west.api, short)
	west.link.setCut(true)
	west.api.setEndpoints("10.2.0.2")
	east.await("[10.1.0.1 west/10.2.0.2]")
	next.stop()
	east.awaitStatus("records are missing from etcd")
	east.await("[10.1.0.1]")
}

func TestLostLeasesAreReplaced(t *testing.T) {
	r := newRig(t)
	east, west := r.pair(rarelySync)
	east.keeps("west/")
	r.revokeLeases()
	west.api.setEndpoints("10.2.0.2")
	east.await("[10.1.0.1 west/10.2.0.2]")

	t.Log("the leases expire and the history is compacted during an outage, and east returns first")
	east.link.setCut(true)
	west.link.setCut(true)
	r.revokeLeases()
	_, err := r.admin.Compact(t.Context(), r.do(clientv3.OpPut("other", "")).Put().Header.GetRevision())
	must.NoError(r.t, err)
	west.api.setEndpoints("10.2.0.3")
	east.link.setCut(false)
	east.awaitStatus("records are missing from etcd")
	west.link.setCut(false)
	east.await("[10.1.0.1 west/10.2.0.3]")
	east.awaitMetric("aether_registrar_cluster_stale west 0")

	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	if err := east.backend.(*Backend).applyEvents(ctx, r.admin, 1); err != nil {
		t.Errorf("a watch from a compacted revision returned %v, want a new list", err)
	}
}

func TestOutageKeepsRemoteEndpoints(t *testing.T) {
	r := newRig(t)
	east, west := r.pair()
	east.keeps("west/")
	r.Kill()
	east.awaitMetric("aether_registrar_cluster_stale west 1")
	east.awaitMetric("aether_registrar_etcd_failing read 1")
	east.api.setEndpoints("10.1.0.2")
	east.await("[10.1.0.2 west/10.2.0.1]")

	wait.Contains(t, "10.2.0.1", east.api.saved)
	east.stop()
	east = r.start("east", east.api)
	east.keeps("west/")
	east.await("[10.1.0.2 west/10.2.0.1]")
	east.awaitMetric("aether_registrar_cluster_stale west 1")
	must.NoError(r.t, east.Check())

	r.Restart()
	west.await("[10.2.0.1 east/10.1.0.2]")
	east.awaitMetric("aether_registrar_cluster_stale west 0")
}

func TestRestoreAndWipeKeepRemoteEndpoints(t *testing.T) {
	r := newRig(t)
	east, west := r.pair(rarelySync)
	backup := filepath.Join(t.TempDir(), "backup")
	r.Kill()
	must.NoError(r.t, os.CopyFS(backup, os.DirFS(r.Data)))
	r.Restart()
	west.api.setEndpoints("10.2.0.2")
	east.await("[10.1.0.1 west/10.2.0.2]")
	east.keeps("west/10.2.0.2")

	for i, want := range []string{"as after a restore", "missing from etcd"} {
		west.link.setCut(true)
		r.Kill()
		if must.NoError(r.t, os.RemoveAll(r.Data)); i == 0 {
			must.NoError(r.t, os.Rename(backup, r.Data))
		}
		r.Restart()
		east.awaitStatus(want)
		west.link.setCut(false)
		east.awaitMetric("aether_registrar_cluster_stale west 0")
	}
	west.api.setEndpoints("10.2.0.2", "10.2.0.3")
	east.await("[10.1.0.1 west/10.2.0.2 west/10.2.0.3]")
}

func TestDuplicateClusterNameIsReported(t *testing.T) {
	r := newRig(t)
	east, west := r.pair()
	east.keeps("[10.1.0.1 west/10.2.0.1]")
	twin := r.start("west", newAPI(t))
	twin.api.setEndpoints("10.3.0.1")
	twin.awaitStatus("the name west belongs to the cluster")
	for _, p := range []*replica{east, west, twin} {
		p.awaitMetric("aether_registrar_cluster_name_conflict west 1")
	}
	twin.stop()
	west.awaitMetric("aether_registrar_cluster_name_conflict west 0")
}

func TestCertificatesAreVerifiedAndReloaded(t *testing.T) {
	r := newRig(t)
	foreign, err := pki.Open(t.TempDir())
	must.NoError(r.t, err)
	pair, err := foreign.Issue("east", pki.Subject{CommonName: "east"})
	must.NoError(r.t, err)
	mounted, valid := TLSFiles{CA: foreign.Pair().CertFile, Cert: pair.CertFile, Key: pair.KeyFile}, r.files("east")
	east := r.start("east", newAPI(t), func(c *Config) { c.TLS = mounted })
	east.awaitStatus("certificate signed by unknown authority")

	ca, err := os.ReadFile(valid.CA)
	must.NoError(r.t, errors.Join(err, os.WriteFile(mounted.CA, ca, 0o600)))
	stranger, err := dial([]string{r.Endpoint()}, mounted)
	must.NoError(r.t, err)
	defer stranger.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := stranger.Get(ctx, rootPrefix); err == nil {
		t.Error("a client certificate of another CA was accepted")
	}
	must.NoError(r.t, errors.Join(os.Rename(valid.Cert, mounted.Cert), os.Rename(valid.Key, mounted.Key)))
	east.awaitStatus("Publisher:true")
}

func TestServerWithoutClientAuthenticationIsRejected(t *testing.T) {
	ca, err := pki.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	pair, err := ca.Issue("etcd", pki.Subject{Hosts: []string{"etcd"}})
	files := TLSFiles{CA: ca.Pair().CertFile, Cert: pair.CertFile, Key: pair.KeyFile}
	config, loadErr := files.Load()
	if err := errors.Join(err, loadErr); err != nil {
		t.Fatal(err)
	}
	near, far := net.Pipe()
	config.NextProtos, config.SessionTicketsDisabled = []string{"h2"}, true
	go func() { tls.Server(far, config).Handshake(); far.Close() }()
	if _, _, err := (mutualTLS{files: files}).ClientHandshake(t.Context(), "etcd:2379", near); err == nil || !strings.Contains(err.Error(), "--client-cert-auth") {
		t.Errorf("got %v", err)
	}
}
