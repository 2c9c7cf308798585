// Package dnsname validates DNS names.
package dnsname

import (
	"errors"
	"fmt"
	"strings"
)

const maxLength = 253

// Check returns an error unless host is a lower-case DNS name (RFC 1123) with an optional "*." prefix.
func Check(host string) error {
	name := strings.TrimPrefix(host, "*.")
	if name == "" || len(host) > maxLength {
		return errors.New("must be 1 to 253 characters long")
	}
	for label := range strings.SplitSeq(name, ".") {
		if label == "" || len(label) > 63 || label[0] == '-' || label[len(label)-1] == '-' {
			return fmt.Errorf("label %q: must be 1 to 63 characters long and not start or end with a hyphen", label)
		}
		if strings.ContainsFunc(label, isForbidden) {
			return fmt.Errorf("label %q: must contain only lower-case letters, digits and hyphens", label)
		}
	}
	return nil
}

func isForbidden(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-' }
