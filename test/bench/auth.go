package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"

	"golang.org/x/crypto/bcrypt"

	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/instance"
)

const authPolicy = `---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: r%[1]d}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: r%[1]d}]
  %[2]s
`

// hourlyLimit is counted by the proxy, but never reached.
const hourlyLimit = `---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: r%[1]d}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: r%[1]d}]
  rateLimits: [{requests: 100000, unit: Hour}]
`

// The routes of the benchmark. Route 0 is open.
const passwordRoute, sessionRoute, tokenRoute, limitRoute = 2, 3, 4, 5

// authCost compares the CPU time of Envoy, the proxy and the controller for a request with valid credentials to
// that for a request without any on an open route.
func authCost(ctx context.Context, o options) error {
	backend, err := instance.StartBackend("ok", 0)
	if err != nil {
		return err
	}
	defer backend.Close()
	issuer, groups := authserver.NewIssuer("http://login.example.com"), make([]string, 20)
	for i := range groups {
		groups[i] = rand.Text()
	}
	issuer.Set(authserver.Behavior{Claims: authserver.Claims{"groups": groups}})
	provider, err := echo.Start(ctx, echo.Config{Handler: issuer})
	if err != nil {
		return err
	}
	defer provider.Close()
	setup := gatewaySetup{aetherctl: o.aetherctl, envoy: o.envoy, backend: backend.Port, scopes: "Single"}
	if setup.extra, err = authManifests(issuer.URL, provider.Port); err != nil {
		return err
	}
	cases := []*comparison{{name: "password", host: host(0)}, {name: "session", host: host(0)}, {name: "token", host: host(0)}, {name: "hourly limit", host: host(0)}}
	for range o.rounds {
		if err := setup.run(ctx, func(g runningGateway) error { return authRound(ctx, g, issuer, cases) }); err != nil {
			return err
		}
	}
	fmt.Printf("auth: CPU time of all processes per request in µs, %d rounds of %d requests, tokens of %d bytes\n", o.rounds, slicesPerRound*requestsPerSlice, len(issuer.Token()))
	fmt.Printf("  %-12s %9s %9s %11s  %s\n", "check", "open", "protected", "ratio", "ratio in each round")
	for _, c := range cases {
		fmt.Printf("  %s\n", c.row(func(cost float64) string { return fmt.Sprintf("%.2f", cost) }))
	}
	return nil
}

func authManifests(issuer string, port int) (string, error) {
	hash, err := bcrypt.GenerateFromPassword([]byte("example"), bcrypt.DefaultCost)
	provider := fmt.Sprintf("issuer: %q, backendRef: {name: s%d, port: 80}", issuer, services)
	const claims = "requiredClaims: [{claim: sub, values: [user]}], claimHeaders: [{claim: sub, header: X-User}]"
	return fmt.Sprintf(service, services, services, services, port) + fmt.Sprintf(hourlyLimit, limitRoute) +
		fmt.Sprintf("---\n{apiVersion: v1, kind: Secret, metadata: {name: auth}, stringData: {auth: 'user:%s', client-secret: %s}}\n", hash, authserver.ClientSecret) +
		fmt.Sprintf(authPolicy, passwordRoute, "basic: {secretRef: {name: auth}, userHeader: X-User}") +
		fmt.Sprintf(authPolicy, sessionRoute, "oidc: {"+provider+", clientID: shop, secretRef: {name: auth}, redirectScheme: https, "+claims+"}") +
		fmt.Sprintf(authPolicy, tokenRoute, "jwt: {providers: [{"+provider+"}], "+claims+"}"), err
}

// authRound adds one round to the cases for a password, a session, a token and a rate limit.
func authRound(ctx context.Context, g runningGateway, issuer *authserver.Issuer, cases []*comparison) error {
	open := g.runningProxy
	for _, name := range []string{"proxy", "controller"} {
		pid, err := g.PID(name)
		if err != nil {
			return err
		}
		open.others = append(open.others, pid)
	}
	browser, page := issuer.Browser(g.port), &url.URL{Scheme: "https", Host: host(sessionRoute)}
	resp, err := browser.Get(page.String())
	if err != nil {
		return err
	}
	resp.Body.Close()
	as := func(route int) *http.Request { return &http.Request{Host: host(route), Header: http.Header{}} }
	password, session, token := as(passwordRoute), as(sessionRoute), as(tokenRoute)
	password.SetBasicAuth("user", "example")
	for _, c := range browser.Jar.Cookies(page) {
		session.AddCookie(c)
	}
	token.Header.Set("Authorization", "Bearer "+issuer.Token())
	for i, credentials := range []*http.Request{password, session, token} {
		anonymous := &http.Client{Transport: templated{&http.Transport{DisableKeepAlives: true}, &http.Request{Host: credentials.Host, Header: http.Header{"Sec-Fetch-Mode": {"cors"}}}}}
		if status := get(ctx, anonymous, g.port, credentials.Host); status != http.StatusUnauthorized {
			return fmt.Errorf("%s returned %d without credentials", credentials.Host, status)
		}
		protected := open
		protected.template = credentials
		if err := cases[i].addRound(ctx, open, protected); err != nil {
			return err
		}
	}
	limited := open
	limited.template = as(limitRoute)
	return cases[len(cases)-1].addRound(ctx, open, limited)
}
