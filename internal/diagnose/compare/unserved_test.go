package compare

import (
	"net/url"
	"testing"

	"aether.io/aether/test/framework/must"
)

func TestRuleWithOnly404IsUnknown(t *testing.T) {
	result := func(source, address string, status int) Result {
		both := answers(status, "Content-Type: text/plain", "Content-Length: 21")
		return Rules{}.Compare(Request{URL: must.Get(url.Parse(address))(t), Sources: []string{source}}, Round{both(), both()})
	}
	for name, c := range map[string]struct {
		other Result
		want  Summary
	}{
		"the rule serves another path": {result("rule", "https://a.test/", 200), Summary{Same: 2}},
		"only 404":                     {result("rule", "https://a.test/", 404), Summary{Unknown: 2}},
		"only 404 and 5xx":             {result("rule", "https://a.test/", 503), Summary{Unknown: 2}},
		"only HTTP redirects":          {result("rule", "http://a.test/", 308), Summary{Same: 1, Unknown: 1}},
		"only an alias is served":      {result("rule", "https://b.test/", 200), Summary{Same: 1, Unknown: 1}},
		"only another rule is served":  {result("other", "https://a.test/", 200), Summary{Same: 1, Unknown: 1}},
	} {
		got := NewReport([]Result{result("rule", "https://a.test/x", 404), c.other}, nil).Summary
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
