package ingressnginx

import (
	"regexp"
	"strings"
)

var ownerMark = regexp.MustCompile(`^app\.kubernetes\.io/(?:instance|managed-by)$|` +
	`(?:^|\.)(?:helm\.sh|fluxcd\.io|argoproj\.io|k14s\.io|cattle\.io|(?:kubectl|applyset)\.kubernetes\.io)/`)

// MarksOwner reports whether a deployment tool tracks its objects with a label or annotation. It could prune a copy.
func MarksOwner(name string) bool { return ownerMark.MatchString(name) }

// IsExternalDNS reports whether an annotation is meant for external-dns, whose prefix depends on its version and flags.
func IsExternalDNS(name string) bool { return strings.Contains(name, "external-dns") }
