package testbed

import (
	"fmt"

	"aether.io/aether/test/framework/netns"
)

// Path is a way through Aether.
type Path string

// Values of Path.
const (
	HTTPRoute     Path = "httproute" // a GRPCRoute for a GRPC backend
	Ingress       Path = "ingress"
	TCPRoute      Path = "tcproute"
	MeshHTTP      Path = "mesh-http"   // to a Service's HTTP port, on another node
	MeshTCP       Path = "mesh-tcp"    // to a Service's TCP port, on another node
	MeshPodIP     Path = "mesh-pod-ip" // to the address of a pod on another node, which a Service declares as HTTP
	GatewayToMesh Path = "gateway-to-mesh"
	EgressHTTP    Path = "egress-http" // each Egress path leaves a pod with an enforced EgressPolicy
	EgressTLS     Path = "egress-tls"
	EgressTCP     Path = "egress-tcp"
)

// Paths returns all paths.
func Paths() []Path {
	return []Path{HTTPRoute, Ingress, TCPRoute, MeshHTTP, MeshTCP, MeshPodIP, GatewayToMesh, EgressHTTP, EgressTLS, EgressTCP}
}

// ParsesHTTP reports whether Envoy handles the path's requests. Other paths carry bytes, including those of TLS.
func (p Path) ParsesHTTP() bool {
	return p != TCPRoute && p != MeshTCP && p != EgressTLS && p != EgressTCP
}

// HasGateway reports whether the client connects to a Gateway's proxy.
func (p Path) HasGateway() bool {
	return p == HTTPRoute || p == Ingress || p == TCPRoute || p == GatewayToMesh
}

func (p Path) isEgress() bool { return p == EgressHTTP || p == EgressTLS || p == EgressTCP }

// Protocol is the protocol that a backend's Service declares.
type Protocol string

// Values of Protocol. The servers for HTTP1 and H2C must each accept both, because a direct client chooses.
const (
	HTTP1 Protocol = "http1"
	H2C   Protocol = "h2c"
	GRPC  Protocol = "grpc"
	TCP   Protocol = "tcp"
)

// Transport is the layer below the client's protocol.
type Transport string

// Values of Transport.
const (
	Plaintext Transport = ""
	TLS       Transport = "tls"
	QUIC      Transport = "quic"
)

// Policy is a setting that touches bodies. Only Deny and ErrorPages change the content.
type Policy string

// Values of Policy.
const (
	NoPolicy     Policy = ""
	Buffering    Policy = "buffering"     // buffers requests, up to BodyLimit
	SizeLimit    Policy = "size-limit"    // limits requests to BodyLimit
	Compression  Policy = "compression"   // gzip
	Retries      Policy = "retries"       // retries status 503
	Mirror       Policy = "mirror"        // to a server of the Bed
	ErrorPages   Policy = "error-pages"   // ErrorPage replaces the body of status ErrorPageStatus
	Firewall     Policy = "firewall"      // in the mode Audit
	Processing   Policy = "processing"    // an external processor sees both bodies
	ExternalAuth Policy = "external-auth" // the body waits for a service that allows all requests
	Deny         Policy = "deny"          // before the body: 401 from a Gateway, and 403 from the mesh
)

// Settings of the policies.
const (
	BodyLimit       = 8 << 20 // bytes
	ErrorPageStatus = 502
	ErrorPage       = "the error page"
)

// Route describes one way from a client to a backend.
type Route struct {
	Path      Path
	Backend   Protocol
	Transport Transport // ends at Envoy if the path parses HTTP, and otherwise at the backend
	Policy    Policy

	// Each link is next to its pod. A mesh hop crosses both between the two Envoys, because a node's Envoy has
	// its sockets in the pod. Routes with equal links may share them, and their rate.
	ClientLink, BackendLink netns.Link
}

func (r Route) String() string {
	name := fmt.Sprint(r.Path, " ", r.Backend)
	for _, part := range []string{string(r.Transport), string(r.Policy)} {
		if part != "" {
			name += " " + part
		}
	}
	return fmt.Sprintf("%s client=%s backend=%s", name, r.ClientLink, r.BackendLink)
}

// Routes returns every supported combination, without links.
func Routes() (all []Route) {
	for _, path := range Paths() {
		for _, backend := range []Protocol{HTTP1, H2C, GRPC, TCP} {
			for _, transport := range transports(path, backend) {
				for _, policy := range policies(path, backend) {
					all = append(all, Route{Path: path, Backend: backend, Transport: transport, Policy: policy})
				}
			}
		}
	}
	return all
}

func transports(path Path, backend Protocol) []Transport {
	switch {
	case path == EgressTLS:
		return []Transport{TLS}
	case !path.ParsesHTTP():
		return []Transport{Plaintext, TLS}
	case backend == TCP:
		return nil
	case !path.HasGateway():
		return []Transport{Plaintext}
	case backend == GRPC || path == Ingress:
		return []Transport{Plaintext, TLS}
	}
	return []Transport{Plaintext, TLS, QUIC}
}

func policies(path Path, backend Protocol) []Policy {
	switch {
	case path == HTTPRoute && backend == GRPC:
		return []Policy{NoPolicy, Retries, Mirror, Deny}
	case path == HTTPRoute:
		return []Policy{NoPolicy, Buffering, SizeLimit, Compression, Retries, Mirror, ErrorPages, Firewall, Processing, ExternalAuth, Deny}
	case path == MeshHTTP || path == GatewayToMesh:
		return []Policy{NoPolicy, Deny}
	}
	return []Policy{NoPolicy}
}
