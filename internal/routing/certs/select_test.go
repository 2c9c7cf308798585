package certs

import (
	"fmt"
	"strings"
	"testing"
)

func TestSelect(t *testing.T) {
	tests := map[string]struct{ host, names, want string }{
		"one certificate":           {"*", "a.x,b.x", "[0]"},
		"another name":              {"*", "a.x b.x", "[0] [b.x]=[1]"},
		"two keys for each name":    {"*", "a.x b.x a.x b.x", "[0 2] [b.x]=[1 3]"},
		"a later wildcard":          {"*", "a.x,a.y *.x", "[0] [a.x]=[0 1] [*.x]=[1]"},
		"a distant wildcard":        {"*", "a.b.x *.x", "[0] [a.b.x]=[0] [*.x]=[1]"},
		"an earlier wildcard":       {"*", "*.x a.x", "[0] [a.x]=[1 0]"},
		"the listener's own name":   {"*.x", "a.x *.x", "[1 0] [a.x]=[0 1]"},
		"a certificate of no names": {"*", "a.x ,", "[0 1]"},
	}
	for name, tt := range tests {
		var list []Candidate
		for i, names := range strings.Fields(tt.names) {
			list = append(list, Candidate{Secret: fmt.Sprint(i), DNSNames: strings.Fields(strings.ReplaceAll(names, ",", " "))})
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
