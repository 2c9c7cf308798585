package fuzz_test

// trafficPolicies returns TrafficPolicies whose settings put text into Envoy's expressions, formats and scripts.
func (g *generator) trafficPolicies(targets []map[string]any) (out []map[string]any) {
	text := func() string { return pick(g, "", "100%", "%REQ(x)%", "]]\"\r\né", "%%%", "\x00") }
	captures := func() []any {
		return []any{map[string]any{
			"pattern":   pick(g, `(?i)/a(/|$)(.*)`, `^(/[^/]+)$`, `(?i)/([a-z\pL]+)`, `/(\Q*`, `/(\xff)`, `(.{900})`, `(?s)(?P<n>.*?)\b`, `/(a)|`),
			"path":      pick(g, "/$1", "$0", "/%25?a=$1&$$", "/$2#b", "/%REQ(x)%"),
			"dropQuery": pick(g, false, false, true),
		}}
	}
	for _, name := range []string{"a", "b", "c.d"} {
		settings := map[string]any{
			"rewrites": captures(), "redirects": captures(),
			"directResponse": map[string]any{"statusCode": pick(g, 200, 204, 403, 599), "body": text(), "contentType": pick(g, "text/html", `a/b; c="%d"`)},
			"errorPages":     []any{map[string]any{"codes": []any{400, 599}, "body": text(), "backendRef": g.plausible("backendRef", nil)}},
			"sessionCookie":  map[string]any{"path": pick(g, "/", "/%a"), "maxAgeSeconds": pick(g, 1, 34560000), "sameSite": pick(g, "None", "Strict")},
			"grpcWeb":        map[string]any{"allowOrigins": []any{pick(g, "*", "https://*.example.com")}},
			"timeouts":       map[string]any{"idle": pick(g, "0s", "1ms", "99999h99999h99999h99999h")},
			"backendTLS":     map[string]any{"insecureSkipVerify": true, "serverName": pick(g, "a.example.com", "192.0.2.1")},
		}
		spec := map[string]any{"targetRefs": []any{pick(g, targets...)}, "merge": pick(g, true, false)}
		for range 2 {
			field := pick(g, "rewrites", "rewrites", "redirects", "directResponse", "errorPages", "sessionCookie", "grpcWeb", "timeouts", "backendTLS")
			spec[field] = settings[field]
		}
		out = append(out, core("config.aether.io/v1", "TrafficPolicy", "default", name, map[string]any{"spec": spec}))
	}
	return out
}
