//go:build cluster

package mesh_test

import (
	"context"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"aether.io/aether/test/framework/keypair"
)

// The floor is the least that two Envoy hops with mutual TLS can do: one route, one endpoint and no filter
// but the router or the TCP proxy. Its listeners use the application's ports plus floorOffset. Port 15081
// carries the application's HTTP port as TCP.
const floorOffset = 7000

const floorConfig = `
static_resources:
  listeners:
  - address: {socket_address: {address: 0.0.0.0, port_value: 15080}}
    filter_chains:
    - transport_socket: %[1]s
      filters:
      - name: http
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
          stat_prefix: http
          generate_request_id: false
          route_config: {virtual_hosts: [{name: all, domains: ["*"], routes: [{match: {prefix: /}, route: {cluster: http}}]}]}
          http_filters: [{name: router, typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router}}]
  - address: {socket_address: {address: 0.0.0.0, port_value: 16090}}
    filter_chains:
    - transport_socket: %[1]s
      filters:
      - name: tcp
        typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy, stat_prefix: tcp, cluster: tcp}
  - address: {socket_address: {address: 0.0.0.0, port_value: 15081}}
    filter_chains:
    - transport_socket: %[1]s
      filters:
      - name: tcp
        typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy, stat_prefix: opaque, cluster: opaque}
  clusters:
  - name: http
    transport_socket: %[2]s
    load_assignment: {cluster_name: http, endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: %[3]s, port_value: %[4]d}}}}]}]}
  - name: tcp
    transport_socket: %[2]s
    load_assignment: {cluster_name: tcp, endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: %[3]s, port_value: %[5]d}}}}]}]}
  - name: opaque
    transport_socket: %[2]s
    load_assignment: {cluster_name: opaque, endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: %[3]s, port_value: %[6]d}}}}]}]}
`

const (
	floorPlaintext = `{name: raw, typed_config: {"@type": type.googleapis.com/envoy.extensions.transport_sockets.raw_buffer.v3.RawBuffer}}`
	floorTLS       = `{name: tls, typed_config: {"@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.%s, common_tls_context: {` +
		`tls_params: {tls_minimum_protocol_version: TLSv1_3, tls_maximum_protocol_version: TLSv1_3}, ` +
		`tls_certificates: [{certificate_chain: {inline_string: %q}, private_key: {inline_string: %q}}], ` +
		`validation_context: {trusted_ca: {inline_string: %q}}}}}`
)

// floor starts one Envoy in the network namespace of the client and one in that of the server, and returns
// the paths through them that carry requests as HTTP and as TCP. The pods must not be in the mesh.
func (r rig) floor() (asHTTP, asTCP path) {
	ca := keypair.Authority(r, "floor", nil)
	leaf := keypair.New(r, &x509.Certificate{DNSNames: []string{"floor"}}, ca)
	tls := func(kind string) string {
		return fmt.Sprintf(floorTLS, kind, leaf.CertPEM(), leaf.KeyPEM(r), ca.CertPEM())
	}
	server := r.podIP("server")
	asHTTP = path{name: "minimal, HTTP", dial: r.from("client"), http: "127.0.0.1:15080", tcp: "127.0.0.1:16090", envoys: []int{
		r.envoyIn("server", fmt.Sprintf(floorConfig, tls("DownstreamTlsContext, require_client_certificate: true"), floorPlaintext, server, 8080, 9090, 8080)),
		r.envoyIn("client", fmt.Sprintf(floorConfig, floorPlaintext, tls("UpstreamTlsContext"), server, 8080+floorOffset, 9090+floorOffset, 15081)),
	}}
	asTCP = asHTTP
	asTCP.name, asTCP.http = "minimal, TCP", "127.0.0.1:15081"
	for _, p := range []path{asHTTP, asTCP} {
		r.awaitServer(p.dial, p.http, r.pod("server"))
	}
	return asHTTP, asTCP
}

// envoyIn runs Envoy in the network namespace of an application until the test ends, and returns its PID.
// It has two workers, as a node's Envoy has by default.
func (r rig) envoyIn(name, config string) int {
	file := filepath.Join(r.TempDir(), "envoy.yaml")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		r.Fatal(err)
	}
	ctx, stop := context.WithCancel(r.Context())
	cmd := exec.CommandContext(ctx, "nsenter", fmt.Sprintf("--net=/proc/%d/ns/net", r.Process(r.Namespace, r.pod(name), "probe")),
		os.Getenv("AETHER_ENVOY"), "--config-path", file, "--concurrency", "2", "--disable-hot-restart", "--log-level", "error")
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() { stop(); _ = cmd.Wait() }) // the exit status is that of the signal
	return cmd.Process.Pid
}
