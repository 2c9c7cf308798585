package nginx

import (
	"regexp"
	"strings"
	"testing"
)

// texts returns every path of up to n characters after its slash.
func texts(n int) []string {
	list := []string{"/"}
	for i := 0; len(list[i]) <= n; i++ {
		for _, c := range "abA/" {
			list = append(list, list[i]+string(c))
		}
	}
	return list
}

func TestPatternsAgreeWithTheirExpressions(t *testing.T) {
	ps, all := patterns{}, texts(4)
	for _, regex := range []string{"^/a", "^/a$", "b$", "^/a?b", "^/(a|b)/", "^/a$|/b", "^/a(/|$)(.*)", "^/ab*", "(?i)^/a/.+", "^/[ab]{2}"} {
		p, err := convert(regex, false)
		if err != nil {
			t.Fatal(err)
		}
		original, re := regexp.MustCompile(regex), ps.get(p.regex)
		for _, text := range all {
			matches := original.MatchString(text)
			if (ps.match(p, text) != nil) != matches || matches && ps.match(superset(regex), text) == nil {
				t.Errorf("%s matches %s: %t, unlike its conversion or its superset", regex, text, matches)
			}
			for end := 1; end <= len(text); end++ {
				if prefix := text[:end]; matches && (re.excludes(prefix, false) || re.excludes(strings.ToUpper(prefix), true)) || !matches && re.includes(prefix) {
					t.Errorf("%s matches %s: %t, but the prefix %s predicts otherwise", regex, text, matches, prefix)
				}
			}
		}
	}
}

func TestOnlyALookaheadAtAFixedPositionIsSupported(t *testing.T) {
	for regex, supported := range map[string]bool{"^/(?!api)(.*)": true, "^/a/((?!b|c).*)": true, "^/((?!api).)*$": false, "^/.*(?!a)": false, "^/(?=a)": false, `^/(a)\1`: false} {
		if _, err := convert(regex, true); (err == nil) != supported {
			t.Errorf("%s: error %v, want supported: %t", regex, err, supported)
		}
	}
}
