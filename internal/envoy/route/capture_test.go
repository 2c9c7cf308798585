package route

import (
	"regexp"
	"strings"
	"testing"
)

func TestInvalidCaptures(t *testing.T) {
	for name, c := range map[string]struct{ pattern, template, want string }{
		"lookahead":          {`/(?!a)`, "/", "pattern: "},
		"unbalanced":         {`/a)|(b`, "/", "pattern: "},
		"not ASCII":          {`/é`, "/", "percent-encode"},
		"query in pattern":   {`/a\?b=(.*)`, "/", "cannot match the query"},
		"missing group":      {`/(a)`, "/$2", "no group $2"},
		"variable":           {`/a`, "/$host", "write $$"},
		"backslash":          {`/(a)`, `/\1`, "is not allowed"},
		"absolute URL":       {`/a`, "https://example.com/", "use redirects"},
		"optional slash":     {`/a(/.*)?`, "$1", "must start with /"},
		"empty":              {`/a`, "", "must start with /"},
		"empty query":        {`/a`, "/b?", "dropQuery"},
		"fragment":           {`/a`, "/b#c", "fragment"},
		"late anchor":        {`.*(^|/)a`, "/b?c", "^ must come first"},
		"high group + query": {"/" + strings.Repeat("(a)", 8), "/?a=$8", "only $0 to $7"},
	} {
		if _, err := NewCapture(CaptureConfig{Pattern: c.pattern, Template: c.template}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got error %v, want %q", name, err, c.want)
		}
	}
}

func TestRedirectPathWithURL(t *testing.T) {
	_, err := NewCapture(CaptureConfig{Pattern: "/(.*)", Template: "https://example.com/$1", Redirect: &Redirect{Status: 302}})
	if err == nil || !strings.Contains(err.Error(), "set scheme and hostname") {
		t.Errorf("got error %v, want advice to set scheme and hostname", err)
	}
}

// A route whose condition matches but whose substitution does not would forward the original path.
func FuzzCaptureIgnoresTheQuery(f *testing.F) {
	for _, pattern := range []string{`(?i)/api(/|$)(.*)`, `^/[^/]+$`, `/a|/api`, `.*\.php`, `(?i)/[a-z]+\W?`, `/api\b.*`} {
		for _, path := range []string{"/api", "/API/x.php", "/a", "/apis"} {
			f.Add(pattern, path, "?x=^/y?.php")
			f.Add(pattern, path, "")
		}
	}
	normal := regexp.MustCompile(`^/[\x21-\x3e\x40-\x5d\x5f-\x7e]* (\?[\x21-\x7e]*)?$`)
	f.Fuzz(func(t *testing.T, pattern, path, query string) {
		for _, template := range []string{"$0", "/?path=$0"} {
			c, err := NewCapture(CaptureConfig{Pattern: pattern, Template: template})
			whole, bad := regexp.Compile("^(?:" + pattern + ")$")
			if err != nil || bad != nil || !normal.MatchString(path+" "+query) {
				continue
			}
			want := whole.MatchString(path)
			if got := regexp.MustCompile("^(?:" + c.condition + ")$").MatchString(path + query); got != want {
				t.Errorf("condition %s on %s%s: got %t, want %t", c.condition, path, query, got, want)
			}
			if changed, _ := ChangeQuery(c.query, path, query); want && !regexp.MustCompile(c.regex).MatchString(changed) {
				t.Errorf("substitution %s does not match %s", c.regex, changed)
			}
		}
	})
}
