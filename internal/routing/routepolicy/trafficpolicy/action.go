package trafficpolicy

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/routepolicy"
)

// preflightMaxAge is the number of seconds for which a browser may reuse a preflight response.
const preflightMaxAge = 600

// action returns the settings that change the Envoy routes of a rule.
func action(spec *trafficv1.TrafficPolicySpec, env routepolicy.Env) (a httprule.Action, problem condition.Problem) {
	note := func(field string, err error) { problem = cmp.Or(problem, invalid(field, err)) }
	for i, in := range spec.Redirects {
		c, err := capture(in.Rewrite, env, &route.Redirect{
			Scheme: ptr.Deref(in.Scheme, ""), Host: string(ptr.Deref(in.Hostname, "")), Port: count(in.Port, 0), Status: count(in.StatusCode, 302),
		})
		a.Redirects = append(a.Redirects, c)
		note(fmt.Sprintf("redirects[%d]", i), err)
	}
	for i, in := range spec.Rewrites {
		c, err := capture(in, env, nil)
		a.Rewrites = append(a.Rewrites, c)
		note(fmt.Sprintf("rewrites[%d]", i), err)
	}
	if in := spec.DirectResponse; in != nil {
		a.Direct = &route.Direct{Status: count(&in.StatusCode, 0), Body: ptr.Deref(in.Body, ""), ContentType: contentType(in.Content)}
		note("directResponse", cmp.Or(checkContent(in.Content), a.Direct.Validate()))
	}
	if in := spec.Timeouts; in != nil && in.Idle != nil {
		d, err := time.ParseDuration(string(*in.Idle))
		a.IdleTimeout = cmp.Or(d, wire.Never)
		note("timeouts.idle", cmp.Or(err, validate(route.Route{IdleTimeout: d})))
	}
	if in := spec.SessionCookie; in != nil {
		a.Session = session(in)
		note("sessionCookie", applyCookiePrefix(a.Session))
		sample := *a.Session
		sample.Name = cmp.Or(sample.Name, "default")
		note("sessionCookie", validate(route.Route{Session: &sample}))
	}
	a.RetryNonIdempotent = ptr.Deref(spec.RetryNonIdempotent, false)
	if in := spec.GRPCWeb; in != nil && len(in.AllowOrigins) > 0 {
		a.GRPCWeb = grpcWebCORS(in)
		note("grpcWeb", validate(route.Route{Filters: route.Filters{CORS: a.GRPCWeb}}))
	}
	if a.UnverifiedTLS = spec.BackendTLS != nil; a.UnverifiedTLS {
		note("backendTLS", checkBackendTLS(spec.BackendTLS, env))
	}
	return a, problem
}

func capture(in trafficv1.Rewrite, env routepolicy.Env, redirect *route.Redirect) (route.Capture, error) {
	return route.NewCapture(route.CaptureConfig{
		Pattern: in.Pattern, Template: in.Path, DropQuery: in.DropQuery, Redirect: redirect, Decoded: env.Options().DecodedPaths,
	})
}

// validate checks settings as if a rule had them.
func validate(sample route.Route) error {
	sample.Name = "rule"
	return sample.ValidateFields()
}

func session(in *trafficv1.SessionCookie) *route.Session {
	return &route.Session{
		Name: string(ptr.Deref(in.Name, "")), Path: ptr.Deref(in.Path, ""), Domain: string(ptr.Deref(in.Domain, "")),
		MaxAge: time.Duration(count(in.MaxAgeSeconds, 0)) * time.Second, SameSite: ptr.Deref(in.SameSite, ""), Secure: in.Secure,
	}
}

// applyCookiePrefix sets the attributes that browsers require for the names __Secure-* and __Host-*.
func applyCookiePrefix(s *route.Session) error {
	switch name := strings.ToLower(s.Name); {
	case strings.HasPrefix(name, "__secure-"):
		s.Secure = true
	case strings.HasPrefix(name, "__host-"):
		if s.Secure, s.Path = true, cmp.Or(s.Path, "/"); s.Path != "/" || s.Domain != "" {
			return fmt.Errorf("browsers reject the cookie %q with a domain, or with a path other than /; remove domain and path, or use the prefix __Secure-", s.Name)
		}
	}
	return nil
}

func grpcWebCORS(in *trafficv1.GRPCWeb) *route.CORS {
	c := &route.CORS{
		GRPCWeb: true, Credentials: in.AllowCredentials, MaxAge: preflightMaxAge, Methods: []string{"POST"}, Headers: []string{"*"},
		Expose: []string{"grpc-status", "grpc-message", "grpc-status-details-bin"},
	}
	for _, origin := range in.AllowOrigins {
		c.Origins = append(c.Origins, string(origin))
	}
	for _, name := range in.ExposeHeaders {
		c.Expose = append(c.Expose, string(name))
	}
	return c
}

func checkBackendTLS(in *trafficv1.BackendTLS, env routepolicy.Env) error {
	switch {
	case !in.InsecureSkipVerify:
		return errors.New("insecureSkipVerify must be true; use a BackendTLSPolicy to verify certificates")
	case !env.AllowsUnverifiedTLS():
		return fmt.Errorf("TLS without verification is not allowed; set spec.backends.allowUnverifiedTLS to true in the GatewayParameters of Gateway %s, and not to false in those of its class", env.Gateway())
	}
	return nil
}
