//go:build component

package listeners_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestLoggedHeadersOmitCredentials(t *testing.T) {
	t.Parallel()
	const token, redacted = "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhbm4ifQ.c2ln", `"[redacted]"`
	w := start(t, 80)
	w.apply(class, parameters("Auto", ", accessLogs: {requestHeaders: [Note, Referer, Host]}"), gateway("", "  - {name: http, port: 80, protocol: HTTP}\n"),
		"{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default, namespace: aether-system}, spec: {proxy: {accessLogsEnabled: true}}}")
	for i, c := range []struct{ header, field, want string }{
		{"Other: 1", "note", "null"},
		{"Other: 1", "host", `"a.example"`},
		{"Note: \"é\" %PROTOCOL%\r\nNote: ?0", "note", `"\"é\" %PROTOCOL%,?0"`},
		{`Note: Basic realm="shop"`, "note", `"Basic realm=\"shop\""`},
		{"Note: Basic YW5uOng=", "note", redacted},
		{"Note: Bearer opaque", "note", redacted},
		{"Note: a\r\nNote: \xff " + token, "note", redacted},
		{"Note: callback#access_token=1", "note", `"callback"`},
		{"Referer: https://a.example/@ann?opaque", "referer", `"https://a.example/@ann"`},
		{"Referer: https://a.example/?id_token=" + token, "referer", `"https://a.example/"`},
		{"Referer: https://a.example/reset/" + token + "?a=1", "referer", redacted},
		{"Note: https://ann:x@a.example/", "note", redacted},
	} {
		path := fmt.Sprint("/", i)
		w.eventually(c.header, c.want, func() (string, error) {
			for range 2 { // Envoy flushes the log early once its buffer fills
				roundTrip(w.connect(otherPeer, 80), "GET "+path+" HTTP/1.1", "Host: a.example", c.header, "User-Agent: "+strings.Repeat("a", 40<<10))
			}
			text, err := os.ReadFile(w.accessLog)
			for line := range strings.Lines(string(text)) {
				var entry map[string]json.RawMessage
				if strings.Contains(line, `"path":"`+path+`"`) && json.Unmarshal([]byte(line), &entry) == nil {
					return string(entry["request_header_"+c.field]), nil
				}
			}
			return "no entry", err
		})
	}
}
