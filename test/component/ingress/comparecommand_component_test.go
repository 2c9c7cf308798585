//go:build component

package ingress_test

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/cli"
	"aether.io/aether/internal/cli/probe"
	"aether.io/aether/internal/diagnose/compare"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

const defaultHSTS = "max-age=31536000; includeSubDomains"

// comparedHost is a host that nginx and Aether both serve.
type comparedHost struct {
	path                string // default /
	both, nginx, aether values // annotations
	secret              string // Aether's certificate, if it is not that of nginx
	want                string // the kinds and names of the differences, or "unknown"
}

func comparedHosts(caFile string) map[string]comparedHost {
	snippet := func(text string) values { return values{"configuration-snippet": text} }
	password := snippet(`auth_basic "Staff"; auth_basic_user_file /dev/null;
		more_set_headers -s 401 "Cache-Control: no-store" "X-Content-Type-Options: nosniff";`) // as in the 401 of Aether
	clients := values{"server-snippet": `ssl_verify_client on; ssl_client_certificate ` + caFile + `;
		if ($scheme = http) { return 308 https://$host$request_uri; }
		more_set_headers -s 400 "Strict-Transport-Security: ` + defaultHSTS + `";`}
	return map[string]comparedHost{
		"plain":    {},
		"login":    {path: "/account"},
		"endless":  {path: "/events", nginx: snippet("proxy_buffering off;")},
		"rewrite":  {path: "/api(/|$)(.*)", both: values{"rewrite-target": "/$2"}},
		"moved":    {both: values{"permanent-redirect": "https://other.test/new"}},
		"office":   {both: values{"whitelist-source-range": "10.0.0.0/8"}},
		"password": {nginx: password, aether: values{"auth-type": "basic", "auth-secret": "users", "auth-realm": "Staff"}},
		"mutual":   {nginx: clients, aether: values{"auth-tls-secret": "default/ca"}},

		"admin":    {nginx: password, want: "authentication"},
		"intranet": {nginx: values{"whitelist-source-range": "10.0.0.0/8"}, want: "authentication"},
		"wiki":     {nginx: snippet("return 302 https://id.test/start?rd=$request_uri&state=$request_id;"), want: "authentication"},
		"partner":  {nginx: clients, aether: values{"ssl-redirect": "true"}, want: "authentication"},
		"metrics":  {nginx: values{"server-snippet": "location /metrics { deny all; }"}, want: "authentication"},
		"gone":     {nginx: snippet("return 410;"), want: "status"},
		"target":   {nginx: values{"app-root": "/a"}, aether: values{"app-root": "/b"}, want: "redirect"},
		"frames":   {nginx: snippet("add_header X-Frame-Options DENY;"), want: "header x-frame-options"},
		"shop":     {nginx: snippet("proxy_cookie_flags session secure;"), want: "cookie session"},
		"reissued": {secret: "reissued", want: "certificate"},

		"broken":  {path: "/broken", want: "unknown"},
		"missing": {path: "/missing", want: "unknown"},
	}
}

// volatileApplication puts new random values into each response.
func volatileApplication(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Set-Cookie", "session="+rand.Text()+"; Path=/; HttpOnly")
	w.Header().Set("Content-Security-Policy", "script-src 'nonce-"+rand.Text()+"'")
	w.Header().Set("X-Span", rand.Text())
	switch strings.Split(r.URL.Path, "/")[1] {
	case "account":
		http.Redirect(w, r, "https://id.test/authorize?client_id=shop&state="+rand.Text(), http.StatusFound)
	case "missing":
		http.NotFound(w, r)
	case "broken":
		w.WriteHeader(http.StatusInternalServerError)
	case "events":
		w.Header().Set("Content-Type", "text/event-stream")
		if r.Method == http.MethodGet {
			fmt.Fprint(w, "data: first\n\n")
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		}
	}
}

func (h comparedHost) ingress(name string, own values) ingress {
	in := ingress{name: name, host: name + ".example.test", annotations: values{"ssl-redirect": "false"}}
	maps.Copy(in.annotations, h.both)
	maps.Copy(in.annotations, own)
	in.paths = []path{{text: "/" + strings.TrimPrefix(h.path, "/"), service: "volatile"}}
	certificate := "wildcard"
	if h.secret != "" {
		certificate = h.secret
	}
	in.spec = fmt.Sprintf("tls: [{hosts: [%s], secretName: %s}]", in.host, certificate)
	return in
}

func TestCompareCommandFindsExactlyThePlantedDifferences(t *testing.T) {
	r, tlsPort := newRig(t, ""), freeport.One(t)
	ca := keypair.Authority(t, "ca", nil)
	pair := keypair.New(t, &x509.Certificate{DNSNames: []string{"*.example.test"}}, ca)
	caFile, pairFile := filepath.Join(t.TempDir(), "ca.pem"), filepath.Join(t.TempDir(), "pair.pem")
	must.NoError(t, os.WriteFile(caFile, ca.CertPEM(), 0o600))
	must.NoError(t, os.WriteFile(pairFile, append(pair.CertPEM(), pair.KeyPEM(t)...), 0o600))
	https := fmt.Sprintf(`listen 127.0.0.1:%d ssl http2; ssl_certificate %[2]s; ssl_certificate_key %[2]s;
		set $hsts ""; if ($https) { set $hsts %[3]q; } more_set_headers "Strict-Transport-Security: $hsts";`, tlsPort, pairFile, defaultHSTS)
	manifests := []string{
		r.service(t, echo.Config{Name: "volatile", Handler: http.HandlerFunc(volatileApplication)}),
		secret("users", "auth", "ann:"+passwordHash), secret("ca", "ca.crt", string(ca.CertPEM())),
		certificate(t, "default", "reissued", "reissued.example.test"),
		fmt.Sprintf(`{apiVersion: v1, kind: Secret, metadata: {name: wildcard}, type: kubernetes.io/tls, stringData: {tls.crt: %q, tls.key: %q}}`, pair.CertPEM(), pair.KeyPEM(t)),
	}
	var servers [][]ingress
	var input []string
	hosts, want := comparedHosts(caFile), values{}
	for _, name := range slices.Sorted(maps.Keys(hosts)) {
		h := hosts[name]
		old := h.ingress(name, h.nginx)
		input = append(input, old.String())
		old.annotations["server-snippet"] = https + old.annotations["server-snippet"]
		servers = append(servers, []ingress{old})
		manifests = append(manifests, h.ingress(name, h.aether).String())
		want[old.host] = h.want
	}
	r.apply(t, manifests...)
	nginx := fmt.Sprintf("127.0.0.1,http=%d,https=%d", startNginx(t, servers, r.ports), tlsPort)
	aether := fmt.Sprintf("127.0.0.1,http=%d,https=%d", r.offset+80, r.offset+443)

	var out bytes.Buffer
	cmd := cli.NewCommand(cli.Environment{})
	cmd.SetArgs([]string{"compare", nginx, aether, "-", "--rate", "1000", "--timeout", waitTimeout.String(), "-o", "json"})
	cmd.SetIn(strings.NewReader(strings.Join(input, "\n---\n")))
	cmd.SetOut(&out)
	cmd.SetErr(t.Output())
	ran, err := cmd.ExecuteContextC(t.Context())
	if err == nil || cli.ExitStatus(ran, err) != 1 {
		t.Fatalf("got %v, want exit status 1", err)
	}
	var report compare.Report
	must.NoError(t, json.Unmarshal(out.Bytes(), &report))
	if diff := cmp.Diff(want, findingsByHost(t, report)); diff != "" {
		t.Errorf("findings (-want +got):\n%s\n%s", diff, probe.ReportText(report))
	}
}

// findingsByHost has an entry for each requested host, in the form of comparedHost.want.
func findingsByHost(t *testing.T, report compare.Report) values {
	t.Helper()
	lists, found := map[string][]string{}, values{}
	for _, result := range report.Results {
		host := must.Get(url.Parse(result.Request.RedactedURL))(t).Host
		for _, d := range result.Differences {
			lists[host] = append(lists[host], strings.TrimSpace(string(d.Kind)+" "+d.Name))
		}
		if result.Verdict == compare.Unknown {
			lists[host] = append(lists[host], "unknown")
		}
		found[host] = strings.Join(slices.Compact(slices.Sorted(slices.Values(lists[host]))), ", ")
	}
	return found
}
