package spelling_test

import (
	"testing"

	"aether.io/aether/internal/model/spelling"
)

func TestNearest(t *testing.T) {
	words := []string{"weight", "name", "namespace", "port", "kind", "on"}
	for input, want := range map[string]string{
		"wieght":  "weight",
		"Weight":  "weight",
		"names":   "name",
		"ports":   "port",
		"retry":   "",
		"x":       "",
		"mode":    "",
		"":        "",
		"weightt": "weight",
	} {
		if got, ok := spelling.Nearest(input, words); got != want || ok != (want != "") {
			t.Errorf("Nearest(%q) = %q, want %q", input, got, want)
		}
	}
}
