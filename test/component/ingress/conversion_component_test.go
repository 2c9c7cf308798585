//go:build component

package ingress_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/migrate"
	migrateingress "aether.io/aether/internal/migrate/ingress"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/must"
)

// convert replaces an Ingress for the backend a with its conversion, and deletes its class. spec holds the GatewayParameters.
func (r *rig) convert(t *testing.T, in ingress, spec string, others ...string) {
	t.Helper()
	var stdin bytes.Buffer
	reader := must.Get(loader.New(&stdin))(t)
	load := func(text []byte) ([]analyze.Document, error) {
		stdin.Write(text)
		return reader.Read(t.Context(), []string{loader.Stdin})
	}
	input := []string{
		"", base, parameters(spec), class("nginx", "dialect: IngressNginx"), serviceAt("default", "a", r.ports["a"]), in.String(),
	}
	input = append(input, others...)
	c := migrate.Config{
		Load:     load,
		Analysis: analyze.Config{ControllerName: "example.com/ours", ReleaseNamespace: "aether-system", Now: time.Now()},
	}
	result := must.Get(migrateingress.Convert(migrateingress.Config{Config: c}, must.Get(load([]byte(strings.Join(input, "\n---\n"))))(t)))(t)
	printed := must.Get(result.YAML())(t)
	if result.Errors() > 0 {
		t.Fatalf("the conversion has errors:\n%s", printed)
	}
	changes := []object.Change{
		{Key: object.Key{Kind: object.Ingress, Namespace: "default", Name: in.name}},
		{Key: object.Key{Kind: object.IngressClass, Name: "nginx"}},
	}
	for _, d := range must.Get(load(printed))(t) {
		changes = append(changes, object.Change{Key: d.Key, Object: d.Object})
	}
	r.update(t, changes...)
}

func TestConvertedRoutesPassOnNoHeaderThatTheIngressReplaced(t *testing.T) {
	const own, client = "from-the-client", "192.0.2.1"
	for name, c := range map[string]struct{ spec, realIP string }{
		"without proxies":               {},
		"behind a trusted hop":          {spec: "clients: {trustedHops: 1}"},
		"behind trusted ranges":         {spec: "clients: {trustedProxies: {cidrs: [127.0.0.0/8]}}"},
		"X-Real-IP from a trusted peer": {"clients: {trustedProxies: {cidrs: [127.0.0.0/8], addressHeader: X-Real-IP}}", client},
		"X-Real-IP from another peer":   {spec: "clients: {trustedProxies: {cidrs: [10.0.0.0/8], addressHeader: X-Real-IP}}"},
	} {
		t.Run(name, func(t *testing.T) {
			r, in := newRig(t, c.spec), ingress{name: "web"}
			r.apply(t, in.String())
			seen := func(headers values) map[string][]string {
				return r.expect(t, request{url: "http://web.test/", headers: headers}, "a /").seen.Headers
			}
			// The client sends each header that the Ingress adds to those of a load balancer.
			headers := values{
				"x-forwarded-for": client, "x-forwarded-host": "web.test", "x-forwarded-proto": "http", "x-request-id": "1", "proxy": own,
			}
			if c.realIP != "" {
				headers["x-real-ip"] = c.realIP
			}
			for name := range seen(headers) {
				if headers[name] == "" {
					headers[name] = own
				}
			}
			if headers["x-scheme"] != own {
				t.Fatalf("the Ingress does not add X-Scheme: %v", headers)
			}
			before := seen(headers)
			r.convert(t, in, c.spec)
			after := seen(headers)
			for name := range headers {
				if slices.Contains(after[name], own) && !slices.Contains(before[name], own) {
					t.Errorf("the route passes on the client's %s, but the Ingress sent %q", name, before[name])
				}
			}
			expectHeaders(t, after, values{"x-real-ip": c.realIP, "user-agent": own})
		})
	}
}
