package nginx

import (
	"fmt"
	"strings"
	"testing"
)

func TestCipherLists(t *testing.T) {
	for name, c := range map[string]struct{ list, suites, finding string }{
		"order and repetition": {"AES256-SHA:AES128-SHA, AES256-SHA", "[AES256-SHA AES128-SHA]", ""},
		"exclusions":           {"AES256-SHA:AES128-SHA:!AES256-SHA:!aNULL:!MD5", "[AES128-SHA]", ""},
		"an unsupported suite": {"DHE-RSA-AES128-SHA:AES128-SHA", "[AES128-SHA]", "others: DHE-RSA-AES128-SHA"},
		"only TLS 1.3":         {"TLS_AES_128_GCM_SHA256", "", "no supported suite"},
		"a keyword":            {"EECDH+AESGCM:AES128-SHA", "", `"EECDH+AESGCM" is not`},
		"an excluded keyword":  {"AES128-SHA:!SHA1", "", `"!SHA1" is not`},
		"only an operator":     {"!", "", `"!" is not`},
	} {
		s, suites := readConfigKey("ssl-ciphers", c.list), ""
		if tls := s.Gateway.Clients.TLS; tls != nil {
			suites = fmt.Sprint(tls.CipherSuites)
		}
		if suites != c.suites || (len(s.Findings) == 0) != (c.finding == "") || !strings.Contains(fmt.Sprint(s.Findings), c.finding) {
			t.Errorf("%s: got %q and %v, want %q and %q", name, suites, s.Findings, c.suites, c.finding)
		}
	}
}
