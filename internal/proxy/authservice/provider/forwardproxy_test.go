package provider

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

func TestForwardProxySelection(t *testing.T) {
	choose := ForwardProxy{URL: "proxy.test:3128", NoProxy: ".corp.test,198.51.100.0/24"}.selector()
	for text, want := range map[string]bool{
		"https://login.test": true, "https://LOGIN.test.:8443": true, "https://192.0.2.1": true,
		"http://login.test": false, "https://login.corp.test": false, "https://198.51.100.1": false,
		"https://dex": false, "https://dex.auth.svc": false, "https://dex.auth.svc.cluster.local.": false,
		"https://a.localhost": false, "https://0.0.0.0": false, "https://127.1": false, "https://0x7f.0x1": false, "https://[::]": false,
	} {
		if got, err := choose(&http.Request{URL: must.Get(url.Parse(text))(t)}); err != nil || (got != nil) != want {
			t.Errorf("%s: got the proxy %v, %v", text, got, err)
		}
	}
}

func TestInvalidForwardProxyIsNotBypassed(t *testing.T) {
	for _, text := range []string{"http://ann:hunter2%@proxy.test", "ftp://proxy.test", "http://", "proxy.test:port"} {
		_, err := ForwardProxy{URL: text}.selector()(&http.Request{URL: &url.URL{Scheme: "https", Host: "login.test"}})
		if err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
