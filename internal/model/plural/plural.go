// Package plural inflects the regular English nouns of messages, including the names of kinds.
package plural

import (
	"strconv"
	"strings"
)

// Of returns the plural of a noun, as in "proxies", "Gateways" and "Ingresses".
func Of(noun string) string {
	stem, endsInY := strings.CutSuffix(noun, "y")
	switch {
	case endsInY && strings.TrimRight(stem, "aeiou") == stem:
		return stem + "ies"
	case strings.HasSuffix(noun, "s"):
		return noun + "es"
	}
	return noun + "s"
}

// For returns the form of a noun that follows the number n.
func For(n int, noun string) string {
	if n == 1 {
		return noun
	}
	return Of(noun)
}

// Count returns a number and its noun, as in "1 pod" and "2 pods".
func Count(n int, noun string) string { return strconv.Itoa(n) + " " + For(n, noun) }
