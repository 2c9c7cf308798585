//go:build cluster

package upgrade_test

import (
	"net"
	"net/http"

	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/traffic"
)

const (
	ingressValues = "--set=ingress.enabled=true,ingress.dialect=IngressNginx"
	// The scenario breaks the TLS Secret of this tenant, so its Ingresses need the last known good version.
	ingressNamespace = "shared-b"
	ingressUsers     = `---
{apiVersion: v1, kind: Secret, metadata: {name: users}, stringData: {auth: "` + passwordFile + `"}}
`
)

// ingresses have annotations of ingress-nginx, and use the chart's IngressClass and Gateway.
type ingresses struct {
	gateways
	ip     string
	before map[string]string
}

func (g gateways) createIngresses() *ingresses {
	g.t.Helper()
	g.apply(ingressNamespace, ingressUsers+
		fixture.Ingress("api", "/api/(.*)", "use-regex=true", "rewrite-target=/v2/$1")+
		fixture.Ingress("members", "/", "ssl-redirect=false", "auth-type=basic", "auth-secret=users")+
		fixture.Ingress("office", "/", "ssl-redirect=false", "whitelist-source-range=192.0.2.0/24"))
	return &ingresses{gateways: g}
}

func (i *ingresses) start() (flows, map[string]denial) {
	i.t.Helper()
	i.kubectl("wait", "--namespace="+ingressNamespace, "--for=jsonpath={.status.loadBalancer.ingress[0].ip}", "ingresses", "--all",
		"--timeout="+waitTimeout.String())
	i.ip = i.kubectl("get", "--namespace="+ingressNamespace, "ingress/api", "--output=jsonpath={.status.loadBalancer.ingress[0].ip}")
	i.before = i.state()
	api, plain, dial := i.api(), i.ip+":80", new(net.Dialer).DialContext
	allowed := i.startFlows(featureInterval, map[string]traffic.Config{
		"Ingress with TLS":         {Dial: api.dial, Address: api.address, Host: api.host, Kinds: http1Kinds},
		"Ingress with credentials": {Address: credentials + "@" + plain, Host: "members.example.com", Kinds: requestKinds},
	})
	i.checkRewrite()
	return allowed, map[string]denial{
		"plaintext to an Ingress with TLS":            i.respondsWith(http.StatusPermanentRedirect, dial, plain+"/api", api.host),
		"a request to an Ingress without credentials": i.respondsWith(http.StatusUnauthorized, dial, plain, "members.example.com"),
		"a client that an Ingress does not list":      i.respondsWith(http.StatusForbidden, dial, plain, "office.example.com"),
	}
}

func (i *ingresses) check() {
	i.t.Helper()
	i.checkRewrite()
	i.checkUnchanged("the Ingresses", i.before, i.state())
	i.apply(ingressNamespace, fixture.Ingress("late", "/", "ssl-redirect=false"))
	i.awaitSuccess(traffic.Config{Address: i.ip + ":80", Host: "late.example.com", Kinds: requestKinds})
	i.awaitOutput(i.ip, "get", "--namespace="+ingressNamespace, "ingress/late", "--output=jsonpath={.status}")
}

func (i *ingresses) api() request {
	const host = "api.example.com"
	return request{dial: traffic.WithTLS(new(net.Dialer).DialContext, i.certificate.Roots, host), address: i.ip + ":443/api/items", host: host}
}

func (i *ingresses) checkRewrite() {
	i.t.Helper()
	if err := i.respondsTo(i.api(), http.StatusOK, `"/v2/items/"`).attempt(i.t.Context()); err != nil {
		i.t.Errorf("rewrite-target: %v", err)
	}
}

// state has the resourceVersions, because a status that is withdrawn and restored makes external-dns move its records.
func (i *ingresses) state() map[string]string {
	i.t.Helper()
	statuses := "--output=jsonpath=" + each("{.metadata.resourceVersion} {.status}")
	return map[string]string{
		"statuses":            i.kubectl("get", "--namespace="+ingressNamespace, "ingresses", statuses),
		"default certificate": i.kubectl("get", system, "secret/aether-ingress-self-signed", "--output=jsonpath={.data}"),
	}
}
