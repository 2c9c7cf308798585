//go:build component

package agent_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
)

const (
	tokenProvider = `
jwt:
  providers: [{issuer: "https://login.test", discoveryURL: "http://login.test/.well-known/openid-configuration", backendRef: {name: login, port: 9000}}]
  claimHeaders: [{claim: sub, header: X-User}]
`
	adminOrBatch = tokenProvider + `rules:
- {action: Allow, from: [{namespace: shop, serviceAccount: client}], ports: [8080], jwt: {requiredClaims: [{claim: /realm/roles, values: [admin]}]}}
- {action: Allow, from: [{namespace: shop, serviceAccount: login}]}
`
	tokenExceptHealth = `rules: [{action: Deny, ports: [8080], http: [{notPaths: [/healthz]}], notJWT: {}}]
`
	externalExceptHealth = `
rules: [{action: External, ports: [8080], http: [{notPaths: [/healthz]}]}]
`
)

// tokenRig adds the pod "login", which accepts only the identity of the pod "web". It has an issuer on port 9000, an
// authorization service on 9001, a server that hangs on 9002, and a service that returns a token on 9003.
type tokenRig struct {
	*upgrade
	login       *netns.Pod
	issuer      *authserver.Issuer
	user, admin string // values of Authorization
}

func TestTokensAndExternalAuthorization(t *testing.T) {
	dns := nameserver.Start(t)
	c := newCluster(t)
	r := &tokenRig{upgrade: &upgrade{rig: &rig{cluster: c}}, issuer: authserver.NewIssuer("https://login.test")}
	r.createAgents(newNode(t, c))
	c.serve()
	r.client = r.newPod()
	r.login = r.newPod()
	r.web = netns.New(t, r.config.NetnsDir)
	dns.Set("login.shop.svc", r.login.IP.String())
	r.user = "Bearer " + r.issuer.Token()
	r.issuer.Set(authserver.Behavior{Claims: authserver.Claims{"sub": "ann", "realm": authserver.Claims{"roles": []string{"admin"}}}})
	r.admin = "Bearer " + r.issuer.Token()
	r.startServers(t)
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	for name, pod := range map[string]*netns.Pod{"client": r.client, "web": r.web, "login": r.login} {
		c.schedule(name, func(*meshv1.Workload) {})
		must.NoError(t, r.add(t, name, pod, timeout))
		c.schedule(name, running(pod))
	}
	r.applySpecs(t, "login", `allow: [{from: [{namespace: shop, serviceAccount: web}]}]`)
	r.await(t, "the issuer", post(clientIn(r.web, false), addressOf(r.login, appPort)))
	r.await(t, "the application", func() error { return r.gets(r.client, "/", "", "200") })

	t.Run("tokens", r.tokens)
	t.Run("external authorization", r.externalAuthorization)
	t.Run("private CA", r.privateCA)
	t.Run("audit mode", r.auditedChecks)
	t.Run("restart", r.restartWithChecks)
	t.Run("handover", r.handoverWithChecks)
}

func (r *tokenRig) startServers(t *testing.T) {
	serve := func(pod *netns.Pod, address string, h http.HandlerFunc) {
		s := &http.Server{Handler: h, Protocols: unencryptedHTTP2()}
		s.Protocols.SetHTTP1(true)
		go s.Serve(pod.Listen(t, address))
		t.Cleanup(func() { _ = s.Close() })
	}
	serve(r.web, ":8080", func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		fmt.Fprintf(w, "user=%s%s%s body=%s", strings.Join(req.Header.Values("X-User"), ","), req.Header.Get("X_User")+req.Trailer.Get("X-User"), req.Header.Get("X-Extra"), body)
	})
	serve(r.web, "127.0.0.1:9191", authserver.Authorizer().ServeHTTP)
	serve(r.login, ":9000", r.issuer.ServeHTTP)
	serve(r.login, ":9001", authserver.Authorizer().ServeHTTP)
	serve(r.login, ":9002", func(_ http.ResponseWriter, req *http.Request) { <-req.Context().Done() })
	serve(r.login, ":9003", func(w http.ResponseWriter, req *http.Request) {
		if req.Header.Get("X-Aether-Caller") == controlplane.Identity(namespace, "client").String() {
			w.Header().Set("Authorization", r.admin)
		}
	})
}

// applySpecs replaces the AccessPolicies of a pod. They are named p0, p1 and so on.
func (r *tokenRig) applySpecs(t *testing.T, pod string, specs ...string) {
	t.Helper()
	var policies []podpolicy.Policy
	for i, spec := range specs {
		o := &configv1.AccessPolicy{}
		o.Namespace = namespace
		o.Name = fmt.Sprint("p", i)
		must.NoError(t, yaml.UnmarshalStrict([]byte(spec), &o.Spec))
		policies = append(policies, podpolicy.Compile(o, "", "cluster.local"))
	}
	sum := podpolicy.SumAccess(policies, "", "cluster.local")
	r.cluster.schedule(pod, func(w *meshv1.Workload) {
		w.Access, w.Rules, w.ExtendedRules, w.ExtendedAudit = nil, nil, nil, nil
		mesh.Policies{Rules: sum.Rules, Audit: sum.Audit}.Encode(w)
	})
	record := []resource.Name{{TypeURL: resource.OwnTypePrefix + "mesh.v1.Workload", Name: pod}}
	r.await(t, "the agent to apply the policy", func() error {
		return expect(r.cluster.Cache.Verdict(must.OrPanic(scope.Node(nodeName)), record, 0).IsLive(), true)
	})
}

// gets sends a request with its own identity headers to the Service and to the pod IP. want is the start of the
// status and body.
func (r *tokenRig) gets(from *netns.Pod, path, authorization, want string) error {
	for _, address := range []string{serviceAddress(), addressOf(r.web, appPort)} {
		req := must.OrPanic(http.NewRequestWithContext(r.t.Context(), http.MethodPost, "http://"+address+path, strings.NewReader("order")))
		req.Header = http.Header{"X-User": {"own"}, "X_user": {"value"}, "Authorization": strings.Split(authorization, "\n")}
		resp, err := clientIn(from, false).Do(req)
		if err != nil {
			return err
		}
		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		got := fmt.Sprintf("%d %s", resp.StatusCode, body)
		if !strings.HasPrefix(got, want) || resp.StatusCode == http.StatusUnauthorized && resp.Header.Get("Www-Authenticate") == "" {
			return fmt.Errorf("%s with %.20q returned %q and %v, want %q", req.URL, authorization, got, resp.Header, want)
		}
	}
	return nil
}

// unusualRequests is like gets for a WebSocket, bytes that are not UTF-8, and a long body with a trailer.
func (r *tokenRig) unusualRequests(authorization, want string) error {
	common := " HTTP/1.1\r\nHost: web\r\nAuthorization: " + authorization + "\r\n"
	return errors.Join(
		r.getsRaw("GET /socket"+common+"X-User: own\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n", want[:3]),
		r.getsRaw("GET /bytes"+common+"X-User: own\r\nX-Name: \xff\r\n\r\n", want),
		r.getsRaw("POST /trailer"+common+"Transfer-Encoding: chunked\r\n\r\n80000\r\n"+strings.Repeat("a", 0x80000)+"\r\n0\r\nX-User: own\r\n\r\n", want),
	)
}

func (r *tokenRig) getsRaw(request, want string) error {
	conn := must.OrPanic(r.client.DialContext(r.t.Context(), "tcp", addressOf(r.web, appPort)))
	defer conn.Close()
	go io.WriteString(conn, request) // a denial may precede the end of the body
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return fmt.Errorf("%.15q: %w", request, err)
	}
	body, _ := io.ReadAll(resp.Body)
	if got := fmt.Sprintf("%d %.100s", resp.StatusCode, body); !strings.HasPrefix(got, want) {
		return fmt.Errorf("%.15q returned %q, want %q", request, got, want)
	}
	return nil
}

// logged returns an error unless a line of the access log has all parts.
func (r *tokenRig) logged(parts ...string) error {
	text, _ := os.ReadFile(r.config.AccessLog) // it may not exist yet
	for line := range strings.Lines(string(text)) {
		found := true
		for _, part := range parts {
			found = found && strings.Contains(line, part)
		}
		if found {
			return nil
		}
	}
	return fmt.Errorf("no entry of the access log has %q", parts)
}

func (r *tokenRig) tokens(t *testing.T) {
	open := post(onOneConnection(t, r.login), addressOf(r.web, appPort))
	must.NoError(t, open())
	r.applySpecs(t, "web", adminOrBatch)
	must.NoError(t, errors.Join(
		r.gets(r.client, "/", r.admin, "200 user=ann body=order"),
		r.gets(r.client, "/", r.user, "403 no AccessPolicy"),
		r.gets(r.client, "/", "", "401 A token is required"),
		r.gets(r.client, "/", r.admin+"\n"+r.user, "403 The request has more than one token"),
		r.gets(r.client, "/", "Bearer "+authserver.NewIssuer(r.issuer.URL).Token(), "401 The signature"),
		r.gets(r.login, "/", "", "200 user= "),
		open(), open(),
	))
	must.NoError(t, r.unusualRequests(r.admin, "200 user=ann "))
	must.NoError(t, r.unusualRequests("", "401"))
	stream := must.OrPanic(r.login.DialContext(t.Context(), "tcp", addressOf(r.web, appPort)))
	defer stream.Close()
	err := tls.Client(stream, &tls.Config{ServerName: "web"}).HandshakeContext(t.Context())
	if _, answered := errors.AsType[tls.RecordHeaderError](err); answered {
		t.Error("TLS reached the application")
	}

	r.applySpecs(t, "web", tokenProvider+tokenExceptHealth)
	must.NoError(t, errors.Join(
		r.gets(r.client, "/healthz", "", "200 user= "),
		r.gets(r.client, "/healthz/../x", "", "401"),
		r.gets(r.client, "/healthz/../x", r.user, "200 user=user "),
		r.gets(r.login, "/", "", "401"),
	))
	r.await(t, "the denials to be counted", func() error { return r.countedDenials("login") })

	// A token is optional, but must be valid wherever it is. Users whose roles start with "adm" are denied.
	forged := authserver.NewIssuer(r.issuer.URL).Token()
	query := "/?access_token=" + strings.TrimPrefix(r.user, "Bearer ")
	r.applySpecs(t, "web", strings.Replace(tokenProvider, "{issuer:", "{allowInQuery: true, issuer:", 1)+`rules: [{action: Deny, ports: [8080], notJWT: {optional: true}},
  {action: Deny, ports: [8080], jwt: {requiredClaims: [{claim: /realm/roles, values: ["adm*"], match: Text}]}}]`)
	must.NoError(t, errors.Join(
		r.gets(r.client, "/", "", "200 user= "),
		r.gets(r.client, "/", "Basic YTpi", "200 user= "),
		r.gets(r.client, "/", r.user, "200 user=user "),
		r.gets(r.client, query, "", "200 user=user "),
		r.gets(r.client, "/", r.admin, "403"),
		r.gets(r.client, "/", "Bearer "+forged, "401 The signature"),
		r.gets(r.client, "/?a=1;access%5Ftoken="+forged, "", "401 The signature"),
		r.gets(r.client, query, r.user, "403 The request has more than one token"),
	))

	// Without keys, a Deny rule for a claim assumes the worst.
	r.applySpecs(t, "web", strings.Replace(tokenProvider, "9000", "9009", 1)+`rules: [{action: Deny, ports: [8080], jwt: {requiredClaims: [{claim: sub, values: [user]}]}}]`)
	must.NoError(t, errors.Join(r.gets(r.client, "/", r.user, "503 The keys"), r.gets(r.client, "/", "", "200")))
}

func (r *tokenRig) countedDenials(caller string) error {
	admin := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", r.config.AdminSocket)
	}}
	text, err := get(&http.Client{Transport: admin}, "envoy/stats?filter=aether_access.denied_total.*sa/"+caller+".*http")
	return errors.Join(err, expect(strings.HasSuffix(text, ": 2\n"), true))
}

func (r *tokenRig) externalAuthorization(t *testing.T) {
	for _, service := range []string{
		`protocol: HTTP, backendRef: {name: login, port: 9001}`, `protocol: GRPC, url: "http://login:9001"`, `protocol: GRPC, url: "http://127.0.0.1:9191"`,
	} {
		r.applySpecs(t, "web", "external: {identityHeaders: [X-User], "+service+"}"+externalExceptHealth)
		must.NoError(t, errors.Join(
			r.gets(r.client, "/admin", "Key ann", "200 user=ann body=order"), r.gets(r.client, "/admin", "Key bob", "403"),
			r.gets(r.client, "/", "", "401"), r.gets(r.client, "/healthz", "", "200 user= "),
		))
	}
	r.applySpecs(t, "web", `external: {protocol: HTTP, backendRef: {name: login, port: 9002}, timeoutMilliseconds: 50}`+externalExceptHealth)
	must.NoError(t, r.gets(r.client, "/", "Key ann", "503 The authorization service"))

	// The pod is its own authorization service. The long timeout would not end a loop.
	r.applySpecs(t, "web", `external: {protocol: HTTP, timeoutMilliseconds: 30000, url: "http://`+serviceAddress()+`"}`+externalExceptHealth)
	must.NoError(t, r.gets(r.client, "/", "", "503 The authorization service"))
	r.await(t, "one denied check for each request", func() error { return r.countedDenials("web.*sa/web") })

	r.applySpecs(t, "web", adminOrBatch, `external: {protocol: HTTP, backendRef: {name: login, port: 9003}, identityHeaders: [Authorization]}`+externalExceptHealth)
	must.NoError(t, r.gets(r.client, "/", "Session 1", "200 user=ann "))
}

const unchangedRequest = "200 user=ownvalue body=order"

func (r *tokenRig) auditedChecks(t *testing.T) {
	for name, tc := range map[string]struct{ spec, good, bad string }{
		"token":   {adminOrBatch, r.admin, r.user},
		"service": {`external: {protocol: GRPC, backendRef: {name: login, port: 9001}, identityHeaders: [X-User]}` + externalExceptHealth, "Key ann", ""},
		"hangs":   {spec: strings.Replace(adminOrBatch, "9000", "9002", 1), bad: r.admin},
	} {
		r.applySpecs(t, "web", tc.spec+"mode: Audit")
		if tc.good != "" {
			must.NoError(t, r.gets(r.client, "/good", tc.good, unchangedRequest))
		}
		must.NoError(t, r.unusualRequests("", "200 user=own "))
		must.NoError(t, r.gets(r.client, "/bad/"+name, tc.bad, unchangedRequest))
		r.await(t, "the audit's entry", func() error { return r.logged("/bad/"+name, `"access_audit":"denied"`) })
	}
	if r.logged("/good", `"access_audit":"denied"`) == nil {
		t.Error("the audit reported a request that enforcement allows")
	}
}

func (r *tokenRig) restartWithChecks(t *testing.T) {
	r.applySpecs(t, "client", tokenProvider+tokenExceptHealth+"mode: Audit")
	r.applySpecs(t, "web", tokenProvider+tokenExceptHealth)
	audited := post(clientIn(r.login, false), addressOf(r.client, appPort))
	must.NoError(t, audited())
	r.stopAgent()
	err := errors.Join(r.gets(r.client, "/", r.admin, "503 the mesh agent"), r.gets(r.client, "/healthz", "", "200 user= "), audited())
	r.startAgent()
	must.NoError(t, err)
	r.awaitHealth(t, health.Ready, "")
	r.await(t, "an allowed request", func() error { return r.gets(r.client, "/", r.admin, "200 user=ann ") })
}

func (r *tokenRig) handoverWithChecks(t *testing.T) {
	stop := r.sustain(t, func() error {
		return errors.Join(r.gets(r.client, "/", r.admin, "200 user=ann "), r.gets(r.client, "/", "", "40"))
	})
	defer stop()
	r.applySpecs(t, "web", adminOrBatch)
	r.applySpecs(t, "web", adminOrBatch, `external: {protocol: HTTP, backendRef: {name: login, port: 9003}}`+externalExceptHealth)
	r.agents[1].startAgent()
	r.agents[1].startEnvoy()
	r.awaitSlot(t, 1)
	r.terminate()
	r.awaitHealth(t, health.NotReady, health.Draining)
}

func (r *tokenRig) privateCA(t *testing.T) {
	ca := keypair.Authority(t, "private", nil)
	leaf := keypair.New(t, &x509.Certificate{DNSNames: []string{"login.test"}}, ca)
	for address, handler := range map[string]http.Handler{":9443": r.issuer, ":9444": http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})} {
		s := &http.Server{Handler: handler, TLSConfig: &tls.Config{Certificates: []tls.Certificate{*leaf.TLS()}}}
		go s.ServeTLS(r.login.Listen(t, address), "", "")
		t.Cleanup(func() { _ = s.Close() })
	}
	for _, spec := range []string{
		`jwt: {caCertificates: %q, providers: [{issuer: "https://login.test", backendRef: {name: login, port: 9443}}]}` + "\n" + tokenExceptHealth,
		`external: {caCertificates: %q, protocol: HTTP, url: "https://login.test/", backendRef: {name: login, port: 9444}}` + externalExceptHealth,
	} {
		for _, c := range []struct {
			trusted []byte
			want    string
		}{{ca.CertPEM(), "200"}, {keypair.Authority(t, "other", nil).CertPEM(), "503"}, {nil, "503"}} {
			r.applySpecs(t, "web", fmt.Sprintf(spec, c.trusted))
			must.NoError(t, r.gets(r.client, "/", r.user, c.want))
		}
	}
}
