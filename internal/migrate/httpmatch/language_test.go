package httpmatch

import (
	"regexp"
	"testing"
)

// The search must agree with package regexp on all short paths, and its examples must be real.
func TestLanguagesAgreeWithRegexp(t *testing.T) {
	expressions := []string{`/.*`, `/a`, `/a(?:/.*)?`, `(?i)/a(/|$)(.*).*`, `/[^/]+`, `.*?b$.*`, `/(?:a|b)*`, `/a\b.*`, `/é.*`, `/A?b{2,}`, `/ab.*`}
	paths := []string{"/"}
	for i := 0; len(paths[i]) < 4; i++ {
		for _, c := range "abA/é" {
			paths = append(paths, paths[i]+string(c))
		}
	}
	l := NewLanguages()
	for _, a := range expressions {
		for _, b := range expressions {
			x, y := regexp.MustCompile("^(?:"+a+")$"), regexp.MustCompile("^(?:"+b+")$")
			both, first := l.Path([]string{a, b}, nil), l.Path([]string{a}, []string{b})
			if both.Exists && (!x.MatchString(both.Text) || !y.MatchString(both.Text)) || first.Exists && (!x.MatchString(first.Text) || y.MatchString(first.Text)) {
				t.Errorf("%s and %s: wrong examples %+v and %+v", a, b, both, first)
			}
			for _, p := range paths {
				if in := x.MatchString(p); l.Matches(a, p) != in || in && (y.MatchString(p) && !both.Exists || !y.MatchString(p) && !first.Exists) {
					t.Errorf("%s and %s: %q is missed", a, b, p)
				}
			}
		}
	}
}

func TestUndecidedExpressionsOverlapAndAreNotNested(t *testing.T) {
	l := NewLanguages()
	if !l.Overlap("/a(", "/a") || l.Within("/a", "/a(") || l.Within("/[ab]*a[ab]{16}", "/[ab]*a[ab]{16}|/x") {
		t.Error("an invalid expression or an abandoned search has decided a question")
	}
}
