//go:build component && linux

package mesh_test

import (
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"testing"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	tcpv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/tcp_proxy/v3"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// path is a client pod, a server pod, and the address at which the client reaches the server.
type path struct {
	name     string
	from, to *pod
	address  string
}

func (p path) connect(b *testing.B) net.Conn {
	b.Helper()
	conn, err := p.from.DialContext(b.Context(), "tcp", p.address)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = conn.Close() })
	return conn
}

// variant is a change to the resources of a path.
type variant struct {
	name   string
	edits  []edit
	policy func(caller *pod) configv1.AccessPolicySpec // for the server; may be nil
}

// edit is called with every message of a resource, including those packed in an Any.
type edit func(proto.Message)

func each[M proto.Message](change func(M)) edit {
	return func(m proto.Message) {
		if typed, ok := m.(M); ok {
			change(typed)
		}
	}
}

// variantPaths gives each variant its own pods, Service and copy of the application cluster.
func (r *rig) variantPaths(http bool, variants []variant) (paths []path) {
	r.pod("shop", "first") // adds the resources that all pods share
	r.sync()
	all := r.planner.Resources()
	application := all[slices.IndexFunc(all, func(o *resource.Resource) bool { return o.Name.Name == hcm.ApplicationCluster })]
	var change resource.Delta
	for i, v := range variants {
		name, before := fmt.Sprint("variant-", i), r.planner.Resources()
		from, to := r.pod("web", name), r.pod("shop", name)
		paths = append(paths, path{v.name, from, to, r.service(name, http, to.endpoint(echoPort)).address})
		if v.policy != nil {
			r.applyPolicies(to, v.policy(from))
		}
		r.sync()
		edits := append(renameApplication(name), v.edits...)
		change.Changed = append(change.Changed, r.edited(name, application, edits))
		for _, added := range r.planner.Resources() {
			if added.TypeURL != envoy.SecretType && !slices.ContainsFunc(before, func(o *resource.Resource) bool { return o.Name == added.Name }) {
				change.Changed = append(change.Changed, r.edited(added.Name.Name, added, edits))
			}
		}
	}
	slices.SortFunc(change.Changed, func(a, b *resource.Resource) int { return a.Compare(b.Name) })
	r.apply(change)
	return paths
}

func renameApplication(name string) []edit {
	return []edit{
		each(func(c *clusterv3.Cluster) {
			if c.GetName() == hcm.ApplicationCluster {
				c.Name = name
			}
		}),
		each(func(c *routev3.RouteAction) {
			if c.GetCluster() == hcm.ApplicationCluster {
				c.ClusterSpecifier = &routev3.RouteAction_Cluster{Cluster: name}
			}
		}),
		each(func(c *tcpv3.TcpProxy) {
			if c.GetCluster() == hcm.ApplicationCluster {
				c.ClusterSpecifier = &tcpv3.TcpProxy_Cluster{Cluster: name}
			}
		}),
	}
}

func (r *rig) edited(name string, original *resource.Resource, edits []edit) *resource.Resource {
	root, err := original.Any().UnmarshalNew()
	must.NoError(r.t, err)
	must.NoError(r.t, protorange.Range(root.ProtoReflect(), func(p protopath.Values) error {
		if m, ok := p.Index(-1).Value.Interface().(protoreflect.Message); ok {
			for _, apply := range edits {
				apply(m.Interface())
			}
		}
		return nil
	}))
	result, err := resource.New(name, root)
	must.NoError(r.t, err)
	return result
}

// The resources of a minimal hop. They equal the baseline of BenchmarkMesh in test/e2e/mesh, except that
// they name the pod's network namespace, use another port, and run with the bootstrap of a node.
const (
	extensions = "type.googleapis.com/envoy.extensions."

	minimalListener = `{"name": %[1]q, "address": {"socket_address": {"address": "0.0.0.0", "port_value": %[5]d, "network_namespace_filepath": %[2]q}},
		"filter_chains": [{"transport_socket": %[3]s, "filters": [{"name": "proxy", "typed_config": %[4]s}]}]}`
	minimalCluster = `{"name": %[1]q, "transport_socket": %[3]s,
		"upstream_bind_config": {"source_address": {"address": "0.0.0.0", "port_value": 0, "network_namespace_filepath": %[2]q}},
		"load_assignment": {"cluster_name": %[1]q, "endpoints": [{"lb_endpoints": [{"endpoint": {"address": {"socket_address": {"address": %[4]q, "port_value": %[5]d}}}}]}]}}`
	minimalHTTP = `{"@type": "` + extensions + `filters.network.http_connection_manager.v3.HttpConnectionManager", "stat_prefix": "http", "generate_request_id": false,
		"route_config": {"virtual_hosts": [{"name": "all", "domains": ["*"], "routes": [{"match": {"prefix": "/"}, "route": {"cluster": %q}}]}]},
		"http_filters": [{"name": "router", "typed_config": {"@type": "` + extensions + `filters.http.router.v3.Router"}}]}`
	minimalTCP       = `{"@type": "` + extensions + `filters.network.tcp_proxy.v3.TcpProxy", "stat_prefix": "tcp", "cluster": %q}`
	minimalPlaintext = `{"name": "raw", "typed_config": {"@type": "` + extensions + `transport_sockets.raw_buffer.v3.RawBuffer"}}`
	minimalTLS       = `{"name": "tls", "typed_config": {"@type": "` + extensions + `transport_sockets.tls.v3.%s, "common_tls_context": {
		"tls_params": {"tls_minimum_protocol_version": "TLSv1_3", "tls_maximum_protocol_version": "TLSv1_3"},
		"tls_certificates": [{"certificate_chain": {"inline_string": %q}, "private_key": {"inline_string": %q}}],
		"validation_context": {"trusted_ca": {"inline_string": %q}}}}}`
)

// minimalPath returns a path through two hand-configured hops with mutual TLS. With captured, both pods
// have the mesh's nftables table, which redirects the client to the first hop.
func (r *rig) minimalPath(name string, http, captured bool) path {
	address := netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), mesh.HTTPPort)
	if captured {
		address = netip.MustParseAddrPort("198.19.255.1:80")
	}
	from, to := r.plainPod("web", "client"), r.plainPod("shop", "server")
	leaf := r.issue(r.ca, identity("shop", "minimal"))
	tls := func(kind string) string {
		return fmt.Sprintf(minimalTLS, kind, leaf.CertPEM(), leaf.KeyPEM(r.t), r.ca.CertPEM())
	}
	proxy := minimalTCP
	if http {
		proxy = minimalHTTP
	}
	hop := func(p *pod, downstream, upstream string, port int) {
		id := "minimal-" + filepath.Base(p.Path)
		add := func(m proto.Message, text string) {
			must.NoError(r.t, protojson.Unmarshal([]byte(text), m))
			encoded, err := resource.New(id, m)
			must.NoError(r.t, err)
			r.apply(resource.Delta{Changed: []*resource.Resource{encoded}})
		}
		add(&clusterv3.Cluster{}, fmt.Sprintf(minimalCluster, id, p.Path, upstream, to.IP, port))
		add(&listenerv3.Listener{}, fmt.Sprintf(minimalListener, id, p.Path, downstream, fmt.Sprintf(proxy, id), mesh.HTTPPort))
		wait.For(r.t, "the pod has its listener", func() error { return p.CheckListeners(mesh.HTTPPort) })
		if captured {
			table := capture.New(p.Namespace)
			r.t.Cleanup(func() { _ = table.Close() })
			must.NoError(r.t, table.Apply(capture.Rules{Destinations: capture.NewDestinations(mesh.Sets{HTTP: []netip.AddrPort{address}})}))
		}
	}
	hop(to, tls(`DownstreamTlsContext", "require_client_certificate": true`), minimalPlaintext, echoPort)
	hop(from, minimalPlaintext, tls(`UpstreamTlsContext"`), mesh.HTTPPort)
	return path{name, from, to, address.String()}
}
