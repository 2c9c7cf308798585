package expansion

import (
	"fmt"
	"regexp"
	"strings"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/httprule"
)

// The classes of ranks. From PrefixClass to ExactClass, they are those of HTTPRoute matches.
const (
	DefaultClass = iota - 1
	PrefixClass
	RegexClass
	ExactClass
)

// RankOf returns the rank of an HTTPRoute match that has only the given path.
func RankOf(p route.PathMatch) httprule.Rank {
	switch p.Kind {
	case route.PathExact:
		return httprule.Rank{ExactClass}
	case route.PathRegex:
		return httprule.Rank{RegexClass, len(p.Value)}
	default:
		return httprule.Rank{PrefixClass, len(strings.TrimRight(p.Value, "/"))}
	}
}

// HostName returns the name of a rule's host as a [Host] has it.
func HostName(host string) string {
	if host == "" {
		return hostname.Any
	}
	return strings.ToLower(host)
}

// OneLabel returns the condition that limits a wildcard host to one label, or nil for any other host.
func OneLabel(host string) []route.HeaderMatch {
	suffix, wildcard := strings.CutPrefix(host, "*.")
	if !wildcard {
		return nil
	}
	return []route.HeaderMatch{{Name: route.Authority, Regex: true, Value: `(?i)[\w-]+\.` + regexp.QuoteMeta(suffix) + `\.?(?::\d*)?`}}
}

// Covers reports whether a name in a certificate or an Ingress stands for a host. Its wildcard is one label.
func Covers(name, host string) bool {
	_, parent, _ := strings.Cut(host, ".")
	return name == host || name == "*."+parent
}

// PathName returns the [Rule.Name] for spec.rules[rule].http.paths[path].
func PathName(rule, path int) string { return fmt.Sprintf("%d.%d", rule, path) }

// FieldOf returns the field of the Ingress that a [Rule.Name] stands for.
func FieldOf(name string) string {
	switch rule, path, isPath := strings.Cut(name, "."); {
	case isPath:
		return "spec.rules[" + rule + "].http.paths[" + path + "]"
	case name == DefaultRule:
		return "spec.defaultBackend"
	}
	return "metadata.annotations"
}

// AnnotationField returns the field path of an annotation.
func AnnotationField(name string) string { return "metadata.annotations[" + name + "]" }
