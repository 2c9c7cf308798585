package compare

import (
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"net/textproto"
	"strings"
	"testing"
	"unicode"

	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

// server returns the response for the next round.
type server func() Response

// answers replaces RANDOM in the headers with a new value for each response.
func answers(status int, headers ...string) server {
	return func() Response {
		r := Response{Status: status, Header: textproto.MIMEHeader{}}
		for _, line := range headers {
			name, text, _ := strings.Cut(line, ": ")
			r.Header.Add(name, strings.ReplaceAll(text, "RANDOM", rand.Text()))
		}
		return r
	}
}

func fixed(r Response) server { return func() Response { return r } }

func alternating(a, b server) server {
	return func() Response {
		a, b = b, a
		return b()
	}
}

func redirects(target string) server { return answers(302, "Location: "+target) }

func sets(cookie string) server { return answers(200, "Set-Cookie: "+cookie) }

func twoRounds(t *testing.T, before, after server) Result {
	t.Helper()
	request := must.Get(ParseURLs("urls", "https://a.test/login"))(t).Requests[0]
	return Rules{}.Compare(request, Round{before(), after()}, Round{before(), after()})
}

func TestVerdicts(t *testing.T) {
	ca := keypair.Authority(t, "ca", nil)
	issue := func(host string) *x509.Certificate {
		return keypair.New(t, &x509.Certificate{DNSNames: []string{host}}, ca).Cert
	}
	leaf := issue("a.test")
	serves := func(status int, chain ...*x509.Certificate) server {
		return fixed(Response{Status: status, Certificates: chain})
	}
	asks := func(status int) server {
		return fixed(Response{Status: status, Certificates: []*x509.Certificate{leaf}, CertificateRequested: true})
	}
	ok, page := answers(200), answers(404, "Content-Type: text/html", "Content-Length: 9")
	login := redirects("https://id.test/?client_id=a&state=RANDOM")
	policy := answers(200, "Content-Security-Policy: script-src 'nonce-RANDOM'")
	for name, c := range map[string]struct {
		before, after server
		want          string // the differences, or else the verdict
	}{
		"headers of the proxy":            {answers(200, "Server: nginx", "Date: RANDOM"), ok, "same"},
		"error pages of the proxy":        {answers(403, "Content-Type: text/html"), answers(403), "same"},
		"random header":                   {answers(200, "X-A: RANDOM"), answers(200, "X-A: RANDOM"), "same"},
		"order of a list":                 {answers(200, "Vary: A, b"), answers(200, "Vary: B", "Vary: a"), "same"},
		"nonce":                           {policy, policy, "same"},
		"login with a random state":       {login, login, "same"},
		"relative redirect":               {redirects("/b"), redirects("https://A.test:443/b"), "same"},
		"spelling of a cookie":            {sets("s=1; Secure; Max-Age=5; Expires=RANDOM"), sets("s=2;max-age=5;secure"), "same"},
		"random cookie name":              {sets("RANDOM=1; Secure"), sets("RANDOM=1; Secure"), "same"},
		"404 of one backend":              {page, page, "same"},
		"two fallback certificates":       {serves(200, issue("x.test")), serves(200, issue("y.test")), "same"},
		"lost password":                   {answers(401), ok, "authentication"},
		"lost denial of a missing page":   {answers(403), page, "authentication"},
		"lost login":                      {login, redirects("/home"), "authentication"},
		"password lost on one replica":    {answers(401), alternating(ok, answers(401)), "authentication"},
		"lost client certificate":         {asks(0), serves(200, leaf), "authentication"},
		"client certificate now optional": {asks(400), asks(200), "authentication"},
		"new client certificate":          {serves(200, leaf), asks(200), "certificate of the client"},
		"another kind of denial":          {answers(401), login, "status"},
		"denial becomes an error":         {answers(401), answers(503), "status"},
		"lost redirect to a slash":        {redirects("/login/"), ok, "status"},
		"NEW is unreachable":              {ok, answers(0), "status"},
		"another login client":            {login, redirects("https://id.test/?client_id=b&state=RANDOM"), "redirect parameter client_id"},
		"lost state":                      {login, redirects("https://id.test/?client_id=a"), "redirect parameter state"},
		"redirect to plain HTTP":          {redirects("/b"), redirects("http://a.test/b"), "redirect"},
		"lost attribute":                  {sets("s=RANDOM; HttpOnly"), sets("s=RANDOM"), "cookie s"},
		"lost attribute of a random name": {sets("RANDOM=1; Secure"), sets("RANDOM=1"), "cookie with a random name"},
		"weaker policy with a nonce":      {policy, answers(200, "Content-Security-Policy: script-src 'nonce-RANDOM' *"), "header content-security-policy"},
		"lost volatile headers":           {answers(200, "X-A: RANDOM", "X-Request-Id: RANDOM"), ok, "header x-a, header x-request-id"},
		"lost HTTP/2":                     {fixed(Response{Status: 200, Protocol: "HTTP/2.0"}), ok, "protocol"},
		"lost intermediate":               {serves(200, leaf, ca.Cert), serves(200, leaf), "certificate 2 of the chain"},
		"certificate of a failing host":   {serves(503, leaf), serves(503, issue("x.test")), "certificate"},
		"both unreachable":                {answers(0), answers(0), "unknown"},
		"both 5xx":                        {answers(502), answers(503), "unknown"},
		"both reject the handshake":       {asks(0), asks(0), "unknown"},
		"404 of a backend and of a proxy": {page, answers(404), "unknown"},
		"rate limit":                      {ok, answers(429), "unknown"},
		"unstable status":                 {ok, alternating(answers(503), ok), "unknown"},
		"header lost on one replica":      {answers(200, "X-A: 1"), alternating(ok, answers(200, "X-A: 1")), "unknown"},
		"random redirect path":            {redirects("/RANDOM"), redirects("/RANDOM"), "unknown"},
		"one server under two names":      {fixed(Response{Status: 200, Peer: "p"}), fixed(Response{Status: 200, Peer: "p"}), "unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			result := twoRounds(t, c.before, c.after)
			var got []string
			for _, d := range result.Differences {
				got = append(got, property{d.Kind, d.Name}.String())
			}
			if result.Verdict != Different {
				got = append(got, string(result.Verdict))
			}
			if strings.Join(got, ", ") != c.want {
				t.Errorf("got %+v, want %s", result, c.want)
			}
		})
	}
}

func TestDifferencesHoldNoSecrets(t *testing.T) {
	for _, header := range []string{
		"Set-Cookie: s=SECRET; Comment=SECRET", "Set-Cookie: SECRET", "X-Anything: SECRET",
		"Location: https://ann:SECRET@b.test/;jsessionid=SECRET?code=SECRET&SECRET#token=SECRET",
		"Location: /?rd=https%3A%2F%2Fb.test%2F%3Fcode%3DSECRET", "Location: /%zz?code=SECRET", "Location: /?a=1;code=SECRET",
		`WWW-Authenticate: Digest nonce="SECRET"`, "Content-Security-Policy: report-uri /r?key=SECRET",
	} {
		for _, after := range []server{answers(200), answers(302)} {
			got := twoRounds(t, answers(302, header), after).Differences
			if len(got) == 0 || strings.Contains(fmt.Sprint(got), "SECRET") {
				t.Errorf("%s: got %v, want a difference without the secret", header, got)
			}
		}
	}
}

func FuzzDifferencesHoldNoControlCharacters(f *testing.F) {
	f.Add("\x1b[2J\u009b=1; path=\a")
	f.Add("/?a=https://%1b&%1b=1")
	f.Fuzz(func(t *testing.T, text string) {
		before := answers(302, "Location: "+text, "Set-Cookie: "+text, "X-Frame-Options: "+text)
		got := twoRounds(t, before, answers(302)).Differences
		if strings.ContainsFunc(fmt.Sprint(got), unicode.IsControl) {
			t.Errorf("got %q", got)
		}
	})
}
