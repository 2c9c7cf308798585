package trace

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/simulate"
	"aether.io/aether/internal/envoy/hcm"
)

func TestNewRequest(t *testing.T) {
	for name, c := range map[string]struct {
		in   Input
		want string // protocol, port, server name, host, authority, path, query
	}{
		"defaults":             {Input{URL: "http://a.test"}, "HTTP|80|a.test|a.test|a.test|/|"},
		"spelling of the host": {Input{URL: "HTTPS://A.Test.:8443?x#y"}, "HTTPS|8443|a.test|a.test|A.Test.:8443|/|?x"},
		"path as is":           {Input{URL: "http://a.test//x/../%2f?a=/b?"}, "HTTP|80|a.test|a.test|a.test|//x/../%2f|?a=/b?"},
		"IPv6 address":         {Input{URL: "https://[2001:DB8::1]/"}, "HTTPS|443||2001:db8::1|[2001:DB8::1]|/|"},
		"Host header":          {Input{URL: "https://a.test:1/", Port: 443, Headers: []string{"host:  B.test:2 "}}, "HTTPS|443|a.test|b.test|B.test:2|/|"},
	} {
		r, err := NewRequest(c.in)
		got := fmt.Sprintf("%s|%d|%s|%s|%s|%s|%s", r.protocol, r.port, r.serverName, r.host, r.http.Authority, r.http.Path, r.http.Query)
		if err != nil || got != c.want {
			t.Errorf("%s: got %s, %v; want %s", name, got, err, c.want)
		}
	}
}

func TestNewRequestRejectsBadInput(t *testing.T) {
	const url = "http://a.test/"
	for name, c := range map[string]struct {
		in   Input
		want string
	}{
		"unknown scheme":     {Input{URL: "ftp://a.test/"}, `scheme "ftp" is not supported`},
		"no host":            {Input{URL: "http:///a"}, `host "" is not a hostname`},
		"wildcard host":      {Input{URL: "http://*.test/"}, `host "*.test" is not a hostname`},
		"empty label":        {Input{URL: "http://a..test/"}, "is not a hostname"},
		"bare IPv6":          {Input{URL: "http://2001:db8::1/"}, "is not a hostname"},
		"port 0":             {Input{URL: "http://a.test:0/"}, `port "0" is not a number from 1`},
		"large port":         {Input{URL: "http://a.test:65536/"}, `port "65536"`},
		"credentials":        {Input{URL: "http://ann:secret@a.test/"}, "remove the user name"},
		"space":              {Input{URL: url + "a b"}, "use percent-encoding"},
		"Unicode host":       {Input{URL: "http://bücher.test/"}, `'\u00fc'`},
		"malformed escape":   {Input{URL: url + "%zz"}, "two hexadecimal digits"},
		"escaped NUL":        {Input{URL: url + "%00"}, "other than 00"},
		"TCP without a port": {Input{URL: "tcp://a.test"}, "TCP has no default port"},
		"TLS with a path":    {Input{URL: "tls://a.test/x"}, "TLS has no method, headers, path or query"},
		"UDP with a header":  {Input{URL: "udp://a.test:53", Headers: []string{"A: b"}}, "UDP has no method"},
		"CONNECT":            {Input{URL: url, Method: "CONNECT"}, `method "CONNECT"`},
		"no colon":           {Input{URL: url, Headers: []string{"A: b", "Bearer secret"}}, "header 2: write it as"},
		"pseudo-header":      {Input{URL: url, Headers: []string{":path: /"}}, "header 1"},
		"line break":         {Input{URL: url, Headers: []string{"A: secret\r\nB: c"}}, "header a: the value contains a line break"},
		"two hosts":          {Input{URL: url, Headers: []string{"Host: a", "Host: b"}}, "only once"},
		"invalid host":       {Input{URL: url, Headers: []string{"Host: a,b"}}, `header host: host "a,b"`},
		"too large":          {Input{URL: url + strings.Repeat("a", maxRequestBytes)}, "a proxy accepts at most"},
	} {
		_, err := NewRequest(c.in)
		if text := fmt.Sprint(err); !strings.Contains(text, c.want) || strings.Contains(text, "secret") {
			t.Errorf("%s: got %.200s, want %q and no credential", name, text, c.want)
		}
	}
}

func FuzzNewRequest(f *testing.F) {
	f.Add("https://a.test:1/a/../%2e?b#c", "Host: [::1]:2")
	f.Fuzz(func(t *testing.T, url, header string) {
		r, err := NewRequest(Input{URL: url, Headers: []string{header}})
		if err != nil {
			return
		}
		if path := simulate.Receive(hcm.Config{}, r.http).Path; r.port == 0 || r.host == "" || !strings.HasPrefix(path, "/") || strings.Contains(path, "/../") {
			t.Errorf("port %d, host %q, path %q", r.port, r.host, path)
		}
	})
}
