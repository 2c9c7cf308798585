package etcd

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/protobuf/proto"

	meshv1 "aether.io/aether/api/mesh/v1"
	envoymesh "aether.io/aether/internal/envoy/mesh"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func endpoint(ip string) *meshv1.ExportedEndpoint {
	return &meshv1.ExportedEndpoint{Port: 80, Ip: ip, TargetPort: 8080, PodName: "cart", Identity: "spiffe://td/ns/shop/sa/cart", Ready: true}
}

func encode(m proto.Message) []byte {
	value, _ := proto.Marshal(m)
	return value
}

func exportOf(endpoints ...*meshv1.ExportedEndpoint) []byte {
	return encode(&meshv1.Export{Endpoints: endpoints})
}

func TestInvalidExportsAreRejected(t *testing.T) {
	with := func(edit func(*meshv1.ExportedEndpoint)) []byte {
		e := endpoint("10.0.0.1")
		edit(e)
		return exportOf(e)
	}
	identity := func(id string) []byte { return with(func(e *meshv1.ExportedEndpoint) { e.Identity = id }) }
	for name, tt := range map[string]struct {
		value []byte
		want  string
	}{
		"not a message":      {[]byte("{}"), "is not an Export"},
		"too large":          {make([]byte, maxExportBytes+1), "bytes, and the limit is"},
		"too many endpoints": {exportOf(slices.Repeat([]*meshv1.ExportedEndpoint{endpoint("10.0.0.1")}, maxEndpoints+1)...), "endpoints over all ports"},
		"loopback":           {exportOf(endpoint("127.0.0.1")), "endpoints[0].ip"},
		"link-local":         {exportOf(endpoint("169.254.0.1")), "endpoints[0].ip"},
		"cloud metadata":     {exportOf(endpoint("100.100.100.200")), "endpoints[0].ip"},
		"mapped address":     {exportOf(endpoint("::ffff:10.0.0.1")), "endpoints[0].ip"},
		"zone":               {exportOf(endpoint("2001:db8::1%eth0")), "endpoints[0].ip"},
		"hostname":           {exportOf(endpoint(strings.Repeat("example.", 999))), "endpoints[0].ip"},
		"port":               {with(func(e *meshv1.ExportedEndpoint) { e.Port = 0 }), "endpoints[0].port"},
		"target port":        {with(func(e *meshv1.ExportedEndpoint) { e.TargetPort = 65536 }), "endpoints[0].target_port"},
		"pod name":           {with(func(e *meshv1.ExportedEndpoint) { e.PodName = "a\nb" }), "endpoints[0].pod_name"},
		"plaintext":          {identity(""), "endpoints[0].identity"},
		"other trust domain": {identity("spiffe://other/ns/shop/sa/cart"), "endpoints[0].identity"},
		"other namespace":    {identity("spiffe://td/ns/bank/sa/cart"), "endpoints[0].identity"},
		"longer path":        {identity("spiffe://td/ns/shop/sa/cart/x"), "endpoints[0].identity"},
	} {
		if _, err := decodeExport("shop/cart", tt.value, "td"); err == nil || !strings.Contains(err.Error(), tt.want) || len(err.Error()) > 300 {
			t.Errorf("%s: got %v, want a short error with %q", name, err, tt.want)
		}
	}
}

// An agent rejects a whole Service record, with its local endpoints, if one remote endpoint is invalid.
func FuzzAgentsAcceptEveryValidExport(f *testing.F) {
	f.Add("shop/cart", exportOf(endpoint("10.0.0.1"), endpoint("2001:db8::1")))
	f.Fuzz(func(t *testing.T, name string, value []byte) {
		export, err := decodeExport(name, value, "td")
		if err != nil {
			return
		}
		port := &meshv1.Port{Port: 80}
		for _, e := range export.GetEndpoints() {
			port.RemoteEndpoints = append(port.RemoteEndpoints, &meshv1.Endpoint{Ip: e.GetIp(), Port: e.GetTargetPort(), Identity: e.GetIdentity()})
		}
		if err := envoymesh.CheckService(&meshv1.Service{Namespace: "shop", Name: "cart", Ports: []*meshv1.Port{port}}); err != nil {
			t.Error(err)
		}
	})
}

// mirrorOfWest returns a mirror in which the cluster west has a manifest and exports shop/cart.
func mirrorOfWest(version int64, ip string) *mirror {
	m := newMirror("td")
	m.put(clusterPrefix("west")+manifestKey, encode(&meshv1.Manifest{Version: version}))
	m.put(clusterPrefix("west")+servicesPrefix+"shop/cart", exportOf(endpoint(ip)))
	return m
}

func TestMirrorIsBounded(t *testing.T) {
	m := mirrorOfWest(1, "10.2.0.1")
	for i := range maxServices + 10 {
		m.put(fmt.Sprint(clusterPrefix("west"), servicesPrefix, "shop/s", i), nil)
		m.put(clusterPrefix(fmt.Sprint("c", i))+ownerKey, nil)
	}
	if west := m.clusters["west"]; west.overflow == nil || len(west.exports) > 0 {
		t.Errorf("the cluster has %d exports and the error %v", len(west.exports), west.overflow)
	}
	if len(m.clusters) != maxClusters || !m.overflow {
		t.Errorf("the mirror has %d clusters, and overflow is %t", len(m.clusters), m.overflow)
	}
}

func TestGracePeriodCountsOnlyWhileEtcdIsReadable(t *testing.T) {
	for name, tt := range map[string]struct {
		etcd *mirror
		want string // the address after the grace period
	}{
		"missing":  {newMirror("td"), ""},
		"restored": {mirrorOfWest(1, "10.2.0.9"), "10.2.0.9"},
	} {
		x, start := newImports("east", time.Minute, slog.New(slog.DiscardHandler)), time.Unix(0, 0)
		syncAt := func(after time.Duration, m *mirror, want string) {
			t.Helper()
			x.sync(m, start.Add(after))
			got := ""
			if west := x.clusters["west"]; west != nil {
				got = west.exports["shop/cart"].GetEndpoints()[0].GetIp()
			}
			if got != want {
				t.Errorf("%s: after %s the address is %q, want %q", name, after, got, want)
			}
		}
		syncAt(0, mirrorOfWest(2, "10.2.0.1"), "10.2.0.1")
		syncAt(time.Second, tt.etcd, "10.2.0.1")
		x.disconnect(start.Add(2 * time.Second))
		syncAt(time.Hour, tt.etcd, "10.2.0.1")
		syncAt(time.Hour+59*time.Second, tt.etcd, "10.2.0.1")
		syncAt(time.Hour+time.Minute, tt.etcd, tt.want)
	}
}
