package patch

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func words(text string) (lines []Line) {
	for word := range strings.FieldsSeq(text) {
		lines = append(lines, Line{"s", word})
	}
	return lines
}

func TestAPatchLosesNothing(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	random := func() (lines []Line) {
		for range r.IntN(30) {
			lines = append(lines, []Line{{"s", "a"}, {"s", ""}, {"t", "a"}, {"t", "@@ s"}}[r.IntN(1+r.IntN(4))])
		}
		return lines
	}
	for range 3000 {
		base, next := random(), random()
		if got, err := Apply(base, Diff(base, next)); err != nil || !slices.Equal(got, Texts(next)) {
			t.Fatalf("from %q: got %q and %v, want %q", base, got, err, next)
		}
	}
}

func TestEditsElsewhereKeepAPatch(t *testing.T) {
	for _, other := range []string{"", "x y z"} {
		if got := Diff(words(other+" a b c "+other), words(other+" a b d "+other)); got != "@@ s\n a\n b\n-c\n+d\n" {
			t.Errorf("with %q: got\n%s", other, got)
		}
	}
}

func TestBadPatchesAreRejected(t *testing.T) {
	for _, patch := range []string{"-a\n", "@@ s\n", "@@ s\n?a\n", "@@ s\n-c\n", "@@ t\n-a\n", "@@ s\n-b\n@@ s\n-a\n"} {
		if got, err := Apply(words("a b"), patch); err == nil {
			t.Errorf("%q gives %q", patch, got)
		}
	}
}
