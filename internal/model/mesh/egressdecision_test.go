package mesh

import (
	"net/netip"
	"testing"
)

func TestDecideOnAnOutsideConnection(t *testing.T) {
	const db = "db.a.test"
	exact, wildcard, byAddress := Outside{Host: db}, Outside{Host: "*.a.test"}, Outside{Host: "*.a.test", ByAddress: true}
	denied, proxied, direct := EgressDecision{}, EgressDecision{Allowed: true}, EgressDecision{Allowed: true, Direct: true}
	for name, c := range map[string]struct {
		allow             Outside
		port              uint32
		sent              Sent
		resolved, claimed string
		want              EgressDecision
	}{
		"a CIDR":                            {Outside{Host: "192.0.2.0/24"}, 25060, SentNothing, "", "", direct},
		"a CIDR at another port":            {Outside{Host: "192.0.2.0/24", Port: 1}, 2, SentOther, "", "", denied},
		"a name that looks like an address": {Outside{Host: "203.0.113.0/24"}, 443, SentTLS, "203.0.113.1", "203.0.113.1", denied},
		"an SNI":                            {wildcard, 443, SentTLS, db, db, proxied},
		"another SNI":                       {exact, 8443, SentTLS, db, "b.test", denied},
		"a pinned address":                  {exact, 443, SentTLS, "", db, EgressDecision{Allowed: true, OtherServer: true}},
		"a pinned address, by address":      {byAddress, 443, SentTLS, "", db, denied},
		"another Host, by address":          {byAddress, 80, SentHTTP, db, "b.test", direct},
		"CONNECT":                           {exact, 8080, SentProxy, db, "", denied},
		"CONNECT at Squid's port":           {exact, 3128, SentProxy, db, "", direct},
		"SSH at a web port":                 {exact, 443, SentOther, db, "", denied},
		"a wildcard without a name":         {wildcard, 5432, SentOther, db, "", denied},
		"a wildcard at an address port":     {wildcard, 587, SentTLS, db, db, denied},
		"HTTP/1.0 at another port":          {exact, 8080, SentHTTP10, db, "b.test", EgressDecision{Allowed: true, Polled: true}},
		"a server that speaks first":        {exact, 25060, SentNothing, db, "", EgressDecision{Allowed: true, Polled: true, Delayed: true}},
		"an open connection":                {wildcard, 443, SentUnknown, db, "", EgressDecision{Allowed: true, Unverified: true}},
		"an open connection without a name": {wildcard, 443, SentUnknown, "", "", denied},
	} {
		if c.want.Allowed {
			c.want.By = c.allow
		}
		e := &Egress{Allow: []Outside{c.allow}}
		got := e.Decide(Connection{Address: netip.MustParseAddr("192.0.2.1"), Port: c.port, Sent: c.sent, Resolved: []string{c.resolved}, Claimed: c.claimed})
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
