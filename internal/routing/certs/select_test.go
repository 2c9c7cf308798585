package certs

import (
	"crypto/x509"
	"fmt"
	"strings"
	"testing"
)

func TestSelect(t *testing.T) {
	tests := map[string]struct{ host, names, want string }{
		"one certificate":             {"*", "a.x,b.x", "[0]"},
		"another name":                {"*", "a.x b.x", "[0] [b.x]=[1]"},
		"two keys for each name":      {"*", "a.x b.x rsa:a.x rsa:b.x", "[0 2] [b.x]=[1 3]"},
		"two keys for one name":       {"*", "a.x,b.x rsa:a.x", "[0 1] [b.x]=[0]"},
		"overlapping names":           {"*", "a.x,b.x b.x,c.x", "[0] [c.x]=[1]"},
		"a later wildcard":            {"*", "a.x,a.y *.x", "[0] [*.x]=[1] [a.x]=[0]"},
		"a wildcard with another key": {"*", "a.x rsa:*.x", "[0] [*.x]=[1] [a.x]=[0 1]"},
		"a distant wildcard":          {"*", "a.b.x *.x", "[0] [*.x]=[1] [a.b.x]=[0]"},
		"an earlier wildcard":         {"*", "*.x a.x", "[0] [a.x]=[1]"},
		"the listener's own name":     {"*.x", "a.x *.x", "[1] [a.x]=[0]"},
		"a certificate of no names":   {"*", "a.x ,", "[0 1] [a.x]=[0]"},
	}
	for name, tt := range tests {
		var list []Candidate
		for i, names := range strings.Fields(tt.names) {
			names, rsa := strings.CutPrefix(names, "rsa:")
			key := x509.ECDSA
			if rsa {
				key = x509.RSA
			}
			list = append(list, Candidate{Secret: fmt.Sprint(i), Key: key, DNSNames: strings.Fields(strings.ReplaceAll(names, ",", " "))})
		}
		secrets, groups := Select(list, tt.host, func(string) bool { return true })
		parts := []string{fmt.Sprint(secrets)}
		for _, g := range groups {
			parts = append(parts, fmt.Sprintf("%v=%v", g.SNI, g.Secrets))
		}
		if got := strings.Join(parts, " "); got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}
