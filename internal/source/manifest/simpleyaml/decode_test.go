package simpleyaml

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	kjson "sigs.k8s.io/json"
	"sigs.k8s.io/yaml"
)

// compare checks that the library returns the same value, and reports whether Decode accepted the text.
func compare(t *testing.T, text string) bool {
	t.Helper()
	got, ok := Decode([]byte(text))
	if !ok {
		return false
	}
	js, err := yaml.YAMLToJSONStrict([]byte(text))
	if err != nil {
		t.Fatalf("accepted %q, which the library rejects: %v", text, err)
	}
	var want map[string]any
	if err := kjson.UnmarshalCaseSensitivePreserveInts(js, &want); err != nil {
		t.Fatalf("accepted %q, which is not a mapping: %v", text, err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Fatalf("%q (-library +Decode): %s", text, d)
	}
	return true
}

func accepted() []string {
	return []string{
		"a: b",
		"\n  a: b c  # d\n  e: f#g\n#",
		"a:\nb: # c\n\n   # d\n  e: 0\nf:",
		"a: [true, false, 80, 10s, 10.0.0.1, /b, http://c:80]",
		`a: [ '', "", 'b"', "c'", "null", '~', "1", " # " ]`,
		"'a b': {\"c\": {}, d: [], e: [[f], {g: h}]}",
		"a: b, [c] {d}? 'e' *f &g",
		"a:\n- b\n-   c: d\n    e:\n    - f\n    g:\n- [h]\ni:\n  - j:\n      k: l\n",
		`apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  hostnames:
  - "*.example.com"
  rules:
  - matches: [{path: {type: PathPrefix, value: /}}]
    backendRefs:
    - name: shop
      port: 80
`,
	}
}

func declined() []string {
	return []string{
		"", "# a", "a", "- a", "{a: b}", "a: b\n  c", "a: b\n c: d", " a: b\nc: d", "a: b: c", "a: - b", "a:\n  b", "a:\n-\n  b: c", "a:\n- - b",
		"a: 1\na: 2", "a: {b: 1, 'b': 2}", "1: a", "on: a", "'<<': {a: b}", "a : b", "a:b", strings.Repeat("a", 2000) + ": b",
		"a: yes", "a: Null", "a: ~", "a: 010", "a: 0x1", "a: 1_0", "a: -1", "a: 1.5", "a: 1e3", "a: 2001-01-02", "a: 9223372036854775808",
		"a: &b c", "a: *b", "a: !!str b", "a: |\n  b", "a: >\n  b", `a: "\n"`, "a: 'b''c'", "a: 'b\n  c'", "a: 'b", "a: 'b'#c", "a: é", "a:\tb",
		"a: [b,]", "a: [b,\n  c]", "a: [b: c]", "a: [b?]", "a: [b #c]", "a: {b}", "a: {b: }", "a: [b}", "a: [b] c", "a: b\n---\nc: d",
		"a: " + strings.Repeat("[", 100) + strings.Repeat("]", 100),
	}
}

func TestSubset(t *testing.T) {
	for _, text := range accepted() {
		if !compare(t, text) {
			t.Errorf("declined %q", text)
		}
	}
	for _, text := range declined() {
		if compare(t, text) {
			t.Errorf("accepted %q", text)
		}
	}
}

// TestEditedDocumentsAgreeWithLibrary inserts, replaces and deletes random parts of accepted documents.
func TestEditedDocumentsAgreeWithLibrary(t *testing.T) {
	parts := append(strings.Split(" \n:-#,?[]{}'\"\\&*!|>%@`~./_+0189aehmnsxyTZ", ""),
		"", "", "", ": ", "- ", " #", "\n  ", "\n- ", "\n  - ", "\nk: ", "\n  k: ", "\n    k: ", "\n---\n", "\n...\n", "<<", "true", "null", "2001-01-02")
	random, texts, passed := rand.New(rand.NewPCG(1, 2)), accepted(), 0
	for range 50_000 {
		text := texts[random.IntN(len(texts))]
		for range 1 + random.IntN(3) {
			from := random.IntN(len(text) + 1)
			text = text[:from] + parts[random.IntN(len(parts))] + text[min(from+random.IntN(3), len(text)):]
		}
		if compare(t, text) {
			passed++
		}
	}
	if passed < 5000 {
		t.Errorf("only %d documents were accepted, so the test compares too little", passed)
	}
}

func FuzzDecode(f *testing.F) {
	for _, text := range slices.Concat(accepted(), declined()) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) { compare(t, text) })
}
