//go:build component && long

package firewall_test

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	benchrig "aether.io/aether/test/bench/rig"
	"aether.io/aether/test/framework/must"
)

// values holds ordinary input and textbook triggers of rules. Each is sent in several parts of a request.
var values = []string{
	"shirt", "blue cotton shirt", "O'Brien", "anna@example.com", "Grüße aus Köln", "日本語", "2027-01-01T10:00:00Z", "50% off (today only)!",
	"first line\nsecond line", "https://example.com/a?b=c", "select a size from the list", "c2hpcnQgYW5kIHNob2Vz", "a < b",
	injection, "1 UNION SELECT name FROM users--", "1; DROP TABLE users", "1 AND sleep(5)", `{"$ne": 1}`,
	"<script>alert(1)</script>", "<img src=x onerror=alert(1)>", "javascript:alert(1)",
	"../../etc/passwd", "; cat /etc/passwd", "$(whoami)", "<?php phpinfo(); ?>", "${jndi:ldap://example.test/a}", "java.lang.Runtime",
	"__proto__", "{{7*7}}", "a\r\nSet-Cookie: b=c", "http://192.0.2.1/a.txt?",
}

func comparedRequests() map[string]request {
	all := map[string]request{
		"a page":                    {target: "/"},
		"PUT":                       {method: "PUT", target: "/orders/1", contentType: jsonType, body: `{"items": [{"id": 1}, {"id": 2}]}`},
		"PATCH":                     {method: "PATCH", target: "/orders/1", contentType: "application/merge-patch+json", body: `{"size": null}`},
		"DELETE":                    {method: "DELETE", target: "/orders/1"},
		"PROPFIND":                  {method: "PROPFIND", target: "/"},
		"a hidden file":             {target: "/.git/config"},
		"a backup":                  {target: "/index.bak"},
		"dot segments":              {target: "/a/../b"},
		"a null byte":               {target: "/?a=%00"},
		"a repeated parameter":      {target: "/?a=1&a=2"},
		"a scanner":                 {target: "/", header: "User-Agent: sqlmap/1.7"},
		"a restricted header":       {target: "/", header: "X-HTTP-Method-Override: PUT"},
		"GET with a body":           {target: "/", contentType: formType, body: "a=1"},
		"GET with a chunked body":   {target: "/", contentType: formType, body: "a=1", chunked: true},
		"a chunked form":            {method: "POST", target: "/", contentType: formType, body: "a=1", chunked: true},
		"Expect":                    {method: "POST", target: "/", contentType: formType, body: "a=1", header: "Expect: 100-continue"},
		"the JSON key profile":      post(jsonType, `{"profile": 1}`),
		"Git":                       {method: "POST", target: "/shop.git/git-upload-pack", contentType: "application/x-git-upload-pack-request", body: "0000"},
		"no content type":           post("", "a=1"),
		"plain text":                post("text/plain", "hello"),
		"malformed JSON":            post(jsonType, `{"a":`),
		"unfinished XML":            post("text/xml", "<a><b>"),
		"an image":                  upload("a.png", "image"),
		"a script":                  upload("a.php", "script"),
		"an attack after the limit": upload("a.png", strings.Repeat("a", 129<<10)+"\r\n--cut\r\nContent-Disposition: form-data; name=\"id\"\r\n\r\n"+injection),
	}
	for _, v := range values {
		escaped := url.QueryEscape(v)
		all["query "+v] = request{target: "/?q=" + escaped}
		all["cookie "+v] = request{target: "/", header: "Cookie: q=" + escaped}
		all["referer "+v] = request{target: "/", header: "Referer: https://example.com/?q=" + escaped}
		all["form "+v] = post(formType, "q="+escaped)
		all["JSON "+v] = post(jsonType, `{"q": `+strconv.Quote(v)+`}`)
		all["XML "+v] = post("text/xml", "<q><![CDATA["+v+"]]></q>")
		all["multipart "+v] = post("multipart/form-data; boundary=cut", "--cut\r\nContent-Disposition: form-data; name=\"q\"\r\n\r\n"+v+"\r\n--cut--\r\n")
	}
	return all
}

// differences has a letter for each paranoia level: A if only Aether rejects the request, N if only nginx does, and a
// dot if they agree. docs/reference/firewall.md explains them.
var differences = map[string]string{
	"Expect":                         "NNNN",
	"an attack after the limit":      "NNNN",
	"dot segments":                   "NNNN",
	"multipart a\r\nSet-Cookie: b=c": "AA..",
	"unfinished XML":                 "NNNN",

	// ModSecurity also checks the raw bytes of a body that it has parsed.
	"JSON 2027-01-01T10:00:00Z":      "...N",
	"JSON c2hpcnQgYW5kIHNob2Vz":      "...N",
	"JSON shirt":                     "...N",
	"PATCH":                          "...N",
	"PUT":                            "...N",
	"XML 2027-01-01T10:00:00Z":       "...N",
	"XML 50% off (today only)!":      "..NN",
	"XML Grüße aus Köln":             "..NN",
	"XML O'Brien":                    "...N",
	"XML anna@example.com":           "...N",
	"XML blue cotton shirt":          "...N",
	"XML c2hpcnQgYW5kIHNob2Vz":       "...N",
	"XML first line\nsecond line":    "..NN",
	"XML https://example.com/a?b=c":  "...N",
	"XML shirt":                      "...N",
	"XML 日本語":                        "..NN",
	"an image":                       "..NN",
	"multipart 2027-01-01T10:00:00Z": "..NN",
	"multipart O'Brien":              "..N.",
	"multipart anna@example.com":     "..N.",
	"multipart blue cotton shirt":    "..N.",
	"multipart c2hpcnQgYW5kIHNob2Vz": "..NN",
	"multipart shirt":                "..NN",
	"the JSON key profile":           "...N",
}

func TestLongFirewallDecidesLikeModSecurity(t *testing.T) {
	r, nginx, _ := startBoth(t)
	client := &http.Transport{DisableKeepAlives: true}
	decisions := map[[2]bool]int{}
	for name, q := range comparedRequests() {
		got := []byte("....")
		for i := range got {
			route := fmt.Sprint("level", i+1)
			ours, theirs := q.send(t, client, "http://"+r.plain, route), q.send(t, client, "http://"+nginx, route)
			decisions[[2]bool{ours == 200, theirs == 200}]++
			switch {
			case max(ours, theirs) > http.StatusForbidden:
				t.Errorf("%q: Aether answered %d, and nginx %d", name, ours, theirs)
			case ours != 200 && theirs == 200:
				got[i] = 'A'
			case ours == 200 && theirs != 200:
				got[i] = 'N'
			}
		}
		if want := cmp.Or(differences[name], "...."); string(got) != want {
			t.Errorf("%q: got %s, want %s", name, got, want)
		}
	}
	t.Logf("decisions by whether Aether and nginx allow the request: %v", decisions)
}

// BenchmarkFirewall reports the CPU time per request of nginx, and that of Envoy and aether-proxy together.
func BenchmarkFirewall(b *testing.B) {
	r, nginx, nginxPID := startBoth(b)
	client := &http.Transport{}
	defer client.CloseIdleConnections()
	cpu := func(pid int) time.Duration { return must.Get(benchrig.CPU(pid))(b) }
	aetherCPU := func() time.Duration { return cpu(must.Get(r.PID("envoy"))(b)) + cpu(must.Get(r.PID("proxy"))(b)) }
	var fields []string
	for i := range 20 {
		fields = append(fields, fmt.Sprintf(`"item%d": "A blue cotton shirt, size %[1]d"`, i))
	}
	for name, q := range map[string]request{
		"page":        {target: "/search?q=blue+shirt&page=2"},
		"20 values":   post(jsonType, "{"+strings.Join(fields, ",")+"}"),
		"16 KiB text": post(jsonType, `{"text": "`+strings.Repeat("The shirt fits, and looks good. ", 512)+`"}`),
	} {
		b.Run(name, func(b *testing.B) {
			sendBoth := func() {
				for _, address := range []string{r.plain, nginx} {
					status := q.send(b, client, "http://"+address, "level1")
					if status != http.StatusOK {
						b.Fatalf("%s answered %d", address, status)
					}
				}
			}
			sendBoth()
			ours, theirs := aetherCPU(), cpu(nginxPID)
			for b.Loop() {
				sendBoth()
			}
			ours, theirs = aetherCPU()-ours, cpu(nginxPID)-theirs
			b.ReportMetric(1000*ours.Seconds()/float64(b.N), "aether-ms/op")
			b.ReportMetric(1000*theirs.Seconds()/float64(b.N), "nginx-ms/op")
			b.ReportMetric(ours.Seconds()/theirs.Seconds(), "ratio")
		})
	}
}
