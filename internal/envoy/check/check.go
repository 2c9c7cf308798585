// Package check validates values before they are put into Envoy resources. It adds to the rules
// generated from Envoy's protos, so that errors are reported for a specific field instead of as an
// Envoy rejection that identifies no object. Errors state the requirement, and callers add the field
// name.
package check

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"
	"unicode"

	"aether.io/aether/internal/model/dnsname"
)

// Host checks that host is a lower-case DNS name (RFC 1123) with an optional "*." prefix, or "*".
func Host(host string) error {
	if host == "*" {
		return nil
	}
	return dnsname.Check(host)
}

func isLowerAlphanumeric(r rune) bool { return r >= 'a' && r <= 'z' || r >= '0' && r <= '9' }

// Table checks that a route table name is safe to use in scope keys, where "|" and ":" are separators,
// and in Envoy format strings, where "%" starts a command.
func Table(name string) error {
	ok := func(r rune) bool {
		return isLowerAlphanumeric(r) || r >= 'A' && r <= 'Z' || strings.ContainsRune("-._/", r)
	}
	if name == "" {
		return errors.New("is empty")
	}
	if i := strings.IndexFunc(name, func(r rune) bool { return !ok(r) }); i >= 0 {
		return errors.New(`must contain only letters, digits and "-._/"`)
	}
	return nil
}

// Name checks that name is non-empty, printable and free of spaces, so that it is readable in config
// dumps and logs.
func Name(name string) error {
	if name == "" {
		return errors.New("is empty")
	}
	if strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsGraphic(r) || unicode.IsSpace(r) }) {
		return errors.New("must not contain spaces or non-printable characters")
	}
	return nil
}

// Token checks that s is an HTTP token (RFC 9110, 5.6.2).
func Token(s string) error {
	if s == "" {
		return errors.New("is empty")
	}
	for i := range len(s) {
		c := s[i]
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', strings.IndexByte("!#$%&'*+-.^_`|~", c) >= 0:
		default:
			return fmt.Errorf("character %q is not allowed in an HTTP token", c)
		}
	}
	return nil
}

// IP checks that s is an IP address without an IPv6 zone.
func IP(s string) error {
	ip, err := netip.ParseAddr(s)
	if err != nil {
		return err
	}
	if ip.Zone() != "" {
		return errors.New("an IPv6 zone is not supported")
	}
	return nil
}

// Port checks that p is between 1 and 65535.
func Port(p uint32) error {
	if p < 1 || p > math.MaxUint16 {
		return errors.New("must be between 1 and 65535")
	}
	return nil
}

// maxDuration is far below Envoy's own limit. Exceeding that limit would make Envoy reject the whole
// xDS response.
const maxDuration = 24 * time.Hour

// Duration checks that d is a whole number of milliseconds between 0 and 24 hours.
func Duration(d time.Duration) error {
	if d < 0 || d > maxDuration || d%time.Millisecond != 0 {
		return fmt.Errorf("must be a whole number of milliseconds between 0 and %s", maxDuration)
	}
	return nil
}

// Duplicate returns a value that occurs more than once in s, if there is one.
func Duplicate(s []string) (string, bool) {
	sorted := slices.Clone(s)
	slices.Sort(sorted)
	for i := 1; i < len(sorted); i++ {
		if sorted[i] == sorted[i-1] {
			return sorted[i], true
		}
	}
	return "", false
}
