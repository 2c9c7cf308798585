package testbed

import (
	"fmt"
	"io"
	"net/http"
	"net/netip"

	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/extproc"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/netns"
)

// policyManifests returns the policy of the named route, if it needs one.
func (r rule) policyManifests(name string) []string {
	policy, needed := map[Policy]struct{ kind, spec string }{
		Buffering:    {"TrafficPolicy", "requestBuffering: Full"},
		SizeLimit:    {"TrafficPolicy", fmt.Sprint("maxRequestBodyKiB: ", BodyLimit>>10)},
		Compression:  {"TrafficPolicy", "compression: {algorithms: [Gzip]}"},
		Retries:      {"TrafficPolicy", "retry: {attempts: 2, codes: [503]}"},
		ErrorPages:   {"TrafficPolicy", fmt.Sprintf("errorPages: [{codes: [%d], body: %s}]", ErrorPageStatus, ErrorPage)},
		Firewall:     {"InspectionPolicy", "firewall: {mode: Audit}"}, // random bodies would match rules
		Processing:   {"InspectionPolicy", "processor: {backendRef: {name: processor, port: 80}, request: StreamedBody, response: StreamedBody, timeoutMilliseconds: 30000}"},
		ExternalAuth: {"AuthPolicy", "external: {protocol: HTTP, backendRef: {name: allow, port: 80}, timeoutMilliseconds: 30000}"},
		Deny:         {"AuthPolicy", "external: {protocol: HTTP, backendRef: {name: deny, port: 80}, timeoutMilliseconds: 30000}"},
	}[r.policy]
	if !needed {
		return nil
	}
	target := fmt.Sprintf("targetRefs: [{group: gateway.networking.k8s.io, kind: %s, name: %s}]", r.kind(), name)
	return []string{object(configAPI, policy.kind, name, "spec: {"+target+", "+policy.spec+"}")}
}

// startPolicyServices starts the servers that policies call, and returns their manifests.
func (b *Bed) startPolicyServices() string {
	pod := b.pod("services", netns.Link{})
	discard := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) })
	var manifests []string
	for name, handler := range map[string]http.Handler{"mirror": discard, "allow": discard, "deny": authserver.Authorizer(), "processor": extproc.Redactor()} {
		l := pod.Listen(b.t, pod.IP.String()+":0")
		flood.Serve(b.t, l, handler)
		manifests = append(manifests, service(name, H2C, netip.MustParseAddrPort(l.Addr().String())))
	}
	return documents(manifests...)
}
