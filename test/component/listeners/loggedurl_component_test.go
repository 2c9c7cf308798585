//go:build component

package listeners_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

const rewritingRoute = `apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop, namespace: infra}
spec:
  parentRefs: [{name: web}]
  hostnames: [a.example, "*.example"]
  rules:
  - backendRefs: [{name: a, port: 80}]
  - matches: [{path: {value: /filter}}]
    filters: [{type: URLRewrite, urlRewrite: {hostname: new.test, path: {type: ReplacePrefixMatch, replacePrefixMatch: /new}}}]
    backendRefs: [{name: a, port: 80}]
  - matches: [{path: {value: /backend}}]
    backendRefs: [{name: a, port: 80, filters: [{type: URLRewrite, urlRewrite: {path: {type: ReplaceFullPath, replaceFullPath: /new}}}]}]
  - matches: [{path: {value: /prefix}}]
    filters: [{type: RequestRedirect, requestRedirect: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /new}}}]
  - matches: [{path: {value: /full}}]
    filters: [{type: RequestRedirect, requestRedirect: {hostname: new.test, path: {type: ReplaceFullPath, replaceFullPath: /new}}}]
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: shop, namespace: infra}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}]
  redirects: [{pattern: '/moved/(.*)', path: /$1}]
  rewrites: [{pattern: '/capture/(.*)', path: /$1}]
`

func TestAccessLogHasTheOriginalURL(t *testing.T) {
	w := start(t, 80)
	w.apply(class, parameters("PerHost", ""), gateway("", "  - {name: http, port: 80, protocol: HTTP}\n"), serve(t, "a"), rewritingRoute,
		"{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default, namespace: aether-system}, spec: {proxy: {accessLogsEnabled: true}}}")
	for _, host := range []string{"a.example", "b.example"} { // the second needs the fallback scope
		for path, status := range map[string]int{
			"/plain": 200, "/filter/x": 200, "/backend/x": 200, "/capture/x": 200, "/prefix/x": 302, "/full/x": 302, "/moved/x": 302,
		} {
			url := host + path
			w.eventually(url, url, func() (string, error) {
				for range 2 { // Envoy flushes the log early once its buffer fills
					roundTrip(w.connect(otherPeer, 80), "GET "+path+"?secret HTTP/1.1", "Host: "+host, "User-Agent: "+url+strings.Repeat("a", 40<<10))
				}
				text, err := os.ReadFile(w.accessLog)
				for line := range strings.Lines(string(text)) {
					var entry struct {
						Host   string `json:"host"`
						Path   string `json:"path"`
						Status int    `json:"status"`
					}
					if strings.Contains(line, `"user_agent":"`+url) && json.Unmarshal([]byte(line), &entry) == nil && entry.Status == status {
						return entry.Host + entry.Path, nil
					}
				}
				return "no entry", err
			})
		}
	}
}
