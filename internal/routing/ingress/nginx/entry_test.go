package nginx

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/envoy/route"
)

func TestConditionsOnEntriesMatchLikeTheirPatterns(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	text := func(n int, pieces ...string) (out string) {
		for range random.IntN(n + 1) {
			out += pieces[random.IntN(len(pieces))]
		}
		return out
	}
	for _, c := range []struct {
		kind          route.PartKind
		before, value string
	}{
		{route.QueryOnly, "/?", `(.*)`}, {route.Argument, "/?", `(?i)(?:^|&)ab=([^&]*)`}, {route.Cookie, "", `(?i)(?:^|[;,] *)ab *= *([^;]*)`},
	} {
		find := regexp.MustCompile(c.value)
		for range 300 {
			regex := whole(text(4, "a", "B", "^", "$", ".", ".*", "[^a]+", "(^|&)", "(;|$)", "(^a|b)*", `\b`, " ?", "|", "a{1,2}"), random.IntN(2) == 0)
			list, err := entryOf(route.Part{Kind: c.kind, Text: "ab"}).conditions(pattern{regex: regex})
			if errors.Is(err, errLateBoundary) {
				continue
			}
			if err != nil {
				t.Fatalf("%s: %v", regex, err)
			}
			own, converted := patterns{}.get(regex), patterns{}.get(list[0].Value)
			for range 100 {
				header := strings.TrimSpace(text(7, "ab=", "AB=", "ab", "a", "b", "&", ";", ",", " ", "="))
				found := find.FindStringSubmatch(header)
				if want := len(found) > 0 && own.MatchString(found[1]); converted.MatchString(c.before+header) != want {
					t.Fatalf("%s as %s on %q: want %t", regex, list[0].Value, header, want)
				}
			}
		}
	}
}

func TestVariablesThatCannotBeReadAreReported(t *testing.T) {
	for snippet, want := range map[string]struct {
		finding string
		closed  bool
	}{
		`rewrite ^ /x?a=1; if ($arg_a) { return 403; }`:                    {"after a rewrite has changed it", true},
		`rewrite ^ /x?; if ($args) { return 403; }`:                        {"after a rewrite has changed it", true},
		`set $a $arg_a; rewrite ^ /x? break; proxy_set_header A $a;`:       {"the header a is omitted", false},
		`if ($arg_a ~ "(.)") { return 302 /$1; }`:                          {"$1 comes from", true},
		`if ($msec) { return 403; }`:                                       {"a condition on $msec", true},
		`if ($arg_a.b) { return 403; }`:                                    {"$arg_a.b is not supported", true},
		`if ($remote_addr = 10.0.0.1) { add_header A b; }`:                 {"its block is skipped", false},
		`proxy_set_header A $cookie_a; proxy_set_header Cookie "";`:        {"the cookie in the header a is empty", false},
		`proxy_set_header A $arg_` + strings.Repeat("a", 49) + ";":         {"the header a is omitted", false},
		`if ($args = ` + strings.Repeat("a", 30_000) + ") { return 403; }": {"too long", true},
	} {
		rules, findings := expand("/", "configuration-snippet", snippet)
		if closed := slices.ContainsFunc(rules, isUnavailable); closed != want.closed || !strings.Contains(fmt.Sprint(findings), want.finding) {
			t.Errorf("%.80s: closed is %t with %v, want %+v", snippet, closed, findings, want)
		}
	}
}
