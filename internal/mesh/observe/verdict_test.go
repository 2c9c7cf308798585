package observe

import (
	"net/netip"
	"testing"

	"aether.io/aether/internal/model/mesh"
)

func TestCheckOfRequests(t *testing.T) {
	path := func(p mesh.PathPattern) mesh.Rule {
		return mesh.Rule{Requests: []mesh.RequestMatch{{Paths: []mesh.PathPattern{p}}}}
	}
	header := mesh.Rule{Requests: []mesh.RequestMatch{{Headers: []mesh.HeaderMatch{{Name: "a", NotValues: []mesh.HeaderPattern{"b"}}}}}}
	token := mesh.Rule{Requests: []mesh.RequestMatch{{}}, Check: &mesh.Check{Kind: mesh.TokenCheck}}
	for name, c := range map[string]struct {
		allow mesh.Rule
		f     Finding
		want  Effect
	}{
		"a rule for the only path":       {path("/a/7"), Finding{}, ""},
		"a rule for one of many paths":   {path("/a/7"), Finding{More: true}, EffectDenied},
		"a rule for the pattern":         {path("/a/{n}"), Finding{More: true}, ""},
		"a header that Envoy checked":    {header, Finding{Confirmed: true}, EffectDenied},
		"a header rule from later":       {header, Finding{}, EffectUnknown},
		"a token of an older stream":     {token, Finding{Subject: Subject{Old: true}, Open: true}, EffectUnknown},
		"an older stream that has ended": {token, Finding{Subject: Subject{Old: true}}, ""},
	} {
		c.allow.Principals = []string{"caller"}
		c.f.Flow, c.f.Path, c.f.Paths = Flow{Identity: "caller", Port: 80, Kind: HTTP, Method: "GET"}, "/a/{id}", []string{"/a/7"}
		if got := c.f.Check(mesh.Policies{Audit: &mesh.Rules{Allow: []mesh.Rule{c.allow}}}); got.Effect != c.want {
			t.Errorf("%s: got %+v, want %q", name, got, c.want)
		}
	}
}

func TestCheckOfOutsideConnections(t *testing.T) {
	dial := func(sent Sent, claimed string, names ...string) Finding {
		return Finding{Subject: Subject{Dial: Dial{Port: 5432, Opening: Opening{sent, claimed}}}, Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, Names: names}
	}
	pooled, service := dial(SentUnknown, ""), dial(SentOther, "")
	rotating := dial(SentOther, "", "db.test")
	rotating.Unpolled = true
	pooled.Old, pooled.Open = true, true
	service.Endpoints = []netip.AddrPort{netip.MustParseAddrPort("203.0.113.1:5432")}
	for name, c := range map[string]struct {
		allow string
		f     Finding
		want  Effect
	}{
		"an older connection and its address": {"192.0.2.1/32", pooled, EffectWarning},
		"an older connection and a range":     {"192.0.2.0/24", pooled, ""},
		"an older connection and a name":      {"db.test", pooled, EffectUnknown},
		"an older connection and no rule":     {"203.0.113.0/24", pooled, EffectDenied},
		"one address of a name":               {"192.0.2.1/32", dial(SentOther, "", "db.test"), EffectWarning},
		"a fixed address":                     {"192.0.2.1/32", dial(SentOther, ""), ""},
		"rotating addresses":                  {"db.test", rotating, EffectDenied},
		"a greeting":                          {"db.test", dial(SentNothing, "", "db.test"), EffectWarning},
		"hostAliases":                         {"db.test", dial(SentTLS, "db.test"), EffectRedirected},
		"an unreadable name":                  {"db.test", dial(SentUnreadable, "", "db.test"), EffectUnknown},
		"a Service with an allowed endpoint":  {"203.0.113.0/24", service, ""},
		"a Service with another endpoint":     {"db.test", service, EffectDenied},
	} {
		policy := &mesh.Egress{Allow: []mesh.Outside{{Host: c.allow}}, Boundary: mesh.Boundary{CheckEndpoints: true}}
		if got := c.f.Check(mesh.Policies{EgressAudit: policy}); got.Effect != c.want {
			t.Errorf("%s: got %+v, want %q", name, got, c.want)
		}
	}
}
