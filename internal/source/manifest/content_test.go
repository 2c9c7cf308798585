package manifest

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

// sameAsThroughJSON checks that direct decoding matches decoding through JSON.
func sameAsThroughJSON(t *testing.T, text []byte) (was bool) {
	t.Helper()
	got, ok := direct(text)
	if !ok {
		return false
	}
	js, err := yaml.YAMLToJSONStrict(text)
	if err != nil {
		t.Fatalf("it is decoded directly, but not JSON: %v", err)
	}
	want, err := fromJSON(js)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("of %q (-through JSON +directly): %s", text, d)
	}
	if again, err := json.Marshal(got); err != nil || string(again) != string(js) {
		t.Errorf("of %q JSON is %s, through JSON %s (%v)", text, again, js, err)
	}
	return true
}

// documents maps sample YAML documents to whether they can be decoded directly.
func documents() map[string]bool {
	return map[string]bool{
		"a: b":                            true,
		"a: [1, -2, 0x10, 0o7, 010]":      true,
		"a: yes\nb: ~\nc:\nd: null":       true,
		"a: 2001-01-02\nb: 1:20\nc: .5":   false, // a float
		"a: 2001-01-02":                   true,
		"a: 1.0":                          false,
		"a: 9223372036854775807":          true,
		"a: 9223372036854775808":          false,
		"1: a":                            false,
		"true: a":                         false,
		"a: .inf":                         false,
		"a: !!binary AAECgA==":            false,
		"a: !!str 1":                      true,
		"a: &x {b: [1]}\nc: *x\nd: *x":    true,
		"a: &x {b: 1}\nc: {<<: *x, d: 2}": true,
		"a: \"\\u2028<&>\\0\"":            true,
		"a: |\n  b\n  c\n":                true,
		"- a\n- {b: c}":                   true,
		"":                                true,
		"a: 1\na: 2":                      false,
		"a: {b: 1, b: 2}":                 false,
		"{":                               false,
		string(simpleRoute(1)):            true,
	}
}

func TestDirectDecodingMatchesJSON(t *testing.T) {
	for text, want := range documents() {
		if got := sameAsThroughJSON(t, []byte(text)); got != want {
			t.Errorf("decoded directly: %t, want %t, of %q", got, want, text)
		}
	}
}

func TestMarshalMatchesLibrary(t *testing.T) {
	values := []any{
		nil, true, int64(-1), 1.5, 1e21, "", "é\u2028",
		[]any{},
		[]any(nil),
		map[string]any{},
		map[string]any(nil),
		strings.Repeat("long", 1000),
		map[string]any{"b": []any{int64(1), nil}, "a": map[string]any{"": "c"}, "B": false},
	}
	for c := range 256 {
		text := string([]byte{'a', byte(c)})
		values = append(values, text, map[string]any{text: text, "a": text})
	}
	for _, v := range append(values, slices.Clone(values)) {
		want, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := marshal(v); err != nil || string(got) != string(want) {
			t.Errorf("got %s (%v), want %s", got, err, want)
		}
	}
	if _, err := marshal(map[string]any{"a": []any{math.NaN()}}); err == nil {
		t.Error("encoded NaN")
	}
}

func FuzzDirect(f *testing.F) {
	for text := range documents() {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) { sameAsThroughJSON(t, text) })
}

func TestSimpleMetadataMatchesFullDecoder(t *testing.T) {
	for text, want := range map[string]bool{
		"{}":                      true,
		"{name: a, namespace: b}": true,
		"{name: a, labels: {}}":   true,
		"{name: a, labels: {a: b}, annotations: {c: d, e: ''}}": true,
		"{name: a, labels: {a: 1}}":                             false,
		"{name: a, labels: }":                                   false,
		"{name: a, finalizers: [x]}":                            false,
		"{name: a, label: {a: b}}":                              false,
	} {
		_, value, err := chunk{text: []byte(text)}.read()
		if err != nil {
			t.Fatal(err)
		}
		fields := value.(map[string]any)
		var got, decoded metav1.ObjectMeta
		if is := decodeSimpleMeta(fields, &got); is != want {
			t.Errorf("usual: %t, want %t, of %s", is, want, text)
		} else if !is {
			continue
		}
		r := decoding{}
		r.into(fields, &decoded, Refused, "metadata")
		decoded.Name, decoded.Namespace = "", ""
		if d := cmp.Diff(decoded, got); d != "" || r.rejected() {
			t.Errorf("%s: %v (-decoder +usual): %s", text, r.Findings, d)
		}
	}
}
