package abridge_test

import (
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/model/abridge"
)

func TestListsCountWhatTheyLeaveOut(t *testing.T) {
	for name, c := range map[string]struct {
		items       []string
		names, list string
	}{
		"empty":          {nil, "", ""},
		"at the limit":   {[]string{"a", "b"}, "a, b", "a|b"},
		"over the limit": {[]string{"a", "b", "c"}, "a, b and 1 more", "a|b|1 more"},
	} {
		before := slices.Clone(c.items)
		if got := abridge.Names(c.items, 2); got != c.names {
			t.Errorf("%s: Names = %q, want %q", name, got, c.names)
		}
		if got := strings.Join(abridge.List(c.items, 2), "|"); got != c.list {
			t.Errorf("%s: List = %q, want %q", name, got, c.list)
		}
		if !slices.Equal(c.items, before) {
			t.Errorf("%s: the input changed to %q", name, c.items)
		}
	}
}

func TestTextIsCutBetweenCharacters(t *testing.T) {
	for text, want := range map[string]string{"": "", "abc": "abc", "abcd": "abc…", "abé": "ab…"} {
		if got := abridge.Text(text, 3); got != want {
			t.Errorf("Text(%q, 3) = %q, want %q", text, got, want)
		}
	}
}
