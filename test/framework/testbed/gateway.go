package testbed

import (
	"encoding/base64"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/netns"
)

const (
	gatewayAPI     = "gateway.networking.k8s.io/v1"
	configAPI      = "config.aether.io/v1"
	controllerName = "config.aether.io/gateway-controller"

	httpPort, httpsPort, firstTCPPort = 9080, 9443, 10000
)

// gateway holds the routes of one proxy, and writes their manifests.
type gateway struct {
	*Bed
	name  string
	proxy *netns.Pod
	rules []rule
}

// rule is the part of a Route that the proxy knows.
type rule struct {
	path     Path
	protocol Protocol
	policy   Policy
	endpoint netip.AddrPort
}

func (b *Bed) newGateway(name string) gateway {
	return gateway{Bed: b, name: name, proxy: b.pod(name, netns.Link{})}
}

func ruleName(i int) string { return fmt.Sprint("route-", i) }

func (g *gateway) add(r Route, endpoint netip.AddrPort) Target {
	next := rule{r.Path, r.Backend, r.Policy, endpoint}
	if r.Path == GatewayToMesh {
		next.policy = NoPolicy // the pod has it
	}
	if !slices.Contains(g.rules, next) {
		g.rules = append(g.rules, next)
	}
	i, port := slices.Index(g.rules, next), httpsPort
	switch {
	case r.Path == TCPRoute:
		port = firstTCPPort + i
	case r.Transport == Plaintext:
		port = httpPort
	}
	return Target{Client: g.pod("client", r.ClientLink), Address: fmt.Sprint(g.proxy.IP, ":", port), Host: ruleName(i) + domain}
}

// object returns a YAML document for the Bed's namespace.
func object(apiVersion, kind, name, fields string) string {
	return fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {namespace: %s, name: %s}, %s}", apiVersion, kind, namespace, name, fields)
}

func documents(all ...string) string { return strings.Join(all, "\n---\n") }

func (g *gateway) manifests() string {
	backends := []string{"allowStreamedProcessing: true"}
	if slices.ContainsFunc(g.rules, func(r rule) bool { return r.policy == Buffering }) {
		backends = append(backends, fmt.Sprint("requestBufferKiB: ", BodyLimit>>10))
	}
	if g.c.StreamWindowKiB != 0 {
		backends = append(backends, fmt.Sprintf("http2: {streamWindowKiB: %d, connectionWindowKiB: 262144}", g.c.StreamWindowKiB))
	}
	all := []string{
		fmt.Sprintf("{apiVersion: %s, kind: GatewayClass, metadata: {name: aether}, spec: {controllerName: %s}}", gatewayAPI, controllerName),
		fmt.Sprintf("{apiVersion: %s, kind: MeshConfig, metadata: {namespace: %s, name: default}, spec: {proxy: {accessLogsEnabled: true}}}", configAPI, controlplane.Namespace),
		object("v1", "Secret", "web", fmt.Sprintf("type: kubernetes.io/tls, data: {tls.crt: %s, tls.key: %s}",
			base64.StdEncoding.EncodeToString(g.keyPair.CertPEM()), base64.StdEncoding.EncodeToString(g.keyPair.KeyPEM(g.t)))),
		object(configAPI, "GatewayParameters", "web", fmt.Sprintf("spec: {clients: {http3: {enabled: true}, idleTimeoutSeconds: %d}, backends: {%s}}",
			3600+g.revision.listener, strings.Join(backends, ", "))),
		gatewayManifest("web", fmt.Sprintf(`{name: http, protocol: HTTP, port: %d},
  {name: https, protocol: HTTPS, port: %d, tls: {mode: Terminate, certificateRefs: [{name: web}]}}`, httpPort, httpsPort)),
	}
	for i, r := range g.rules {
		all = append(all, service(ruleName(i), r.protocol, r.endpoint), g.route(i))
		all = append(all, r.policyManifests(ruleName(i))...)
	}
	return documents(all...)
}

func gatewayManifest(name, listeners string) string {
	return object(gatewayAPI, "Gateway", name, `spec: {gatewayClassName: aether, listeners: [`+listeners+`],
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}}`)
}

func (r rule) kind() string {
	if r.protocol == GRPC {
		return "GRPCRoute"
	}
	return "HTTPRoute"
}

// route returns the manifest of a rule. Each revision changes it in a way that no request notices.
func (g *gateway) route(i int) string {
	r, name, unused := g.rules[i], ruleName(i), fmt.Sprint("revision-", g.revision.route)
	backend := "backendRefs: [{name: " + name + ", port: 80}]"
	switch r.path {
	case TCPRoute:
		return documents(gatewayManifest(name, fmt.Sprintf("{name: tcp, protocol: TCP, port: %d}", firstTCPPort+i)),
			object(gatewayAPI, "TCPRoute", name, fmt.Sprintf("spec: {parentRefs: [{name: %s}], rules: [{name: %s, %s}]}", name, unused, backend)))
	case Ingress:
		to := "pathType: Prefix, backend: {service: {name: " + name + ", port: {number: 80}}}"
		return object("networking.k8s.io/v1", "Ingress", name, fmt.Sprintf(`spec: {ingressClassName: aether,
  rules: [{host: %s, http: {paths: [{path: /, %s}, {path: /%s, %[2]s}]}}]}`, name+domain, to, unused))
	}
	filters := "{type: RequestHeaderModifier, requestHeaderModifier: {remove: [" + unused + "]}}"
	if r.policy == Mirror {
		filters += ", {type: RequestMirror, requestMirror: {backendRef: {name: mirror, port: 80}}}"
	}
	return object(gatewayAPI, r.kind(), name, fmt.Sprintf("spec: {parentRefs: [{name: web}], hostnames: [%s], rules: [{filters: [%s], %s}]}", name+domain, filters, backend))
}

// service returns a Service with port 80, and its EndpointSlice.
func service(name string, protocol Protocol, endpoint netip.AddrPort) string {
	port := "port: 80"
	if protocol == H2C || protocol == GRPC {
		port += ", appProtocol: kubernetes.io/h2c"
	}
	return documents(object("v1", "Service", name, "spec: {ports: [{"+port+"}]}"), fmt.Sprintf(`{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice,
  metadata: {namespace: %s, name: %s, labels: {kubernetes.io/service-name: %[2]s}}, addressType: IPv4, ports: [{port: %d}],
  endpoints: [{addresses: [%s], targetRef: {kind: Pod, name: %s, uid: %[5]s}}]}`, namespace, name, endpoint.Port(), endpoint.Addr(), podName(endpoint.Addr())))
}

// podName returns a pod's name, which is also its UID and its ServiceAccount.
func podName(ip netip.Addr) string { return "pod-" + strings.ReplaceAll(ip.String(), ".", "-") }
