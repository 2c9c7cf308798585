// Package routename formats and parses the names of the Envoy routes that come from HTTPRoutes, GRPCRoutes and
// Ingresses. The names appear in access logs and determine the default names of session cookies, so they must not change.
//
// The routes that Aether adds on its own have other names, which [Parse] rejects: they have fewer parts, or contain "|".
package routename

import (
	"strconv"
	"strings"

	"aether.io/aether/internal/model/object"
)

// The prefixes distinguish objects of different kinds with the same name. No namespace contains a colon.
const (
	grpcPrefix    = "grpc:"
	IngressPrefix = "ingress:"
	classPrefix   = "ingressparameters:"
)

// Name is [grpc:|ingress:|ingressparameters:]<namespace>/<name>/<rule>/<match>, followed by its variants.
type Name struct {
	Object   object.Key // an HTTPRoute, GRPCRoute or Ingress, or the IngressParameters of a default backend
	Rule     string     // the name or position of the rule, without a slash
	Match    int        // the index in the rule or, for an Ingress, among its matches in the virtual host
	Variants string     // concatenated; empty for the match itself
}

// Variants are appended to the name of a match that needs several Envoy routes. See also [Backend] and [Pattern].
const (
	Preflight        = "/preflight"         // answers a CORS preflight request
	PreflightRefused = "/preflight-refused" // rejects the preflight request of a disallowed origin
	OtherOrigin      = "/other-origin"      // handles the other requests of a disallowed origin
	Session          = "/session"           // forwards the requests of an existing session
	Port             = "/port"              // redirects a request whose Host header has a port
	Spelling         = "/spelling"          // rejects other spellings of a protected path
	Unlogged         = "/no_log"            // is omitted from access logs; no object or rule has an underscore in its name
)

// Backend returns the variant for the backend with the given index.
func Backend(index int) string { return "/" + strconv.Itoa(index) }

// Pattern returns the variant for the path pattern with the given index. instruction is empty, or starts with "+".
func Pattern(index int, instruction string) string {
	return "/pattern-" + strconv.Itoa(index) + instruction
}

// String returns the name of the Envoy route.
func (n Name) String() string {
	return n.prefix() + n.Object.Namespace + "/" + n.Object.Name + "/" + n.Rule + "/" + strconv.Itoa(n.Match) + n.Variants
}

// QualifiedRule returns the start of the name that all matches of the rule share.
func (n Name) QualifiedRule() string {
	return n.prefix() + n.Object.Namespace + "/" + n.Object.Name + "/" + n.Rule
}

func (n Name) prefix() string {
	switch n.Object.Kind {
	case object.GRPCRoute:
		return grpcPrefix
	case object.Ingress:
		return IngressPrefix
	case object.IngressParameters:
		return classPrefix
	default:
		return ""
	}
}

// Has reports whether the name includes a variant.
func (n Name) Has(variant string) bool { return strings.Contains(n.Variants+"/", variant+"/") }

// Parse is the inverse of [Name.String]. It returns the zero Name and false for the name of any other route.
func Parse(text string) (Name, bool) {
	var n Name
	switch {
	case strings.Contains(text, "|"):
		return Name{}, false
	case strings.HasPrefix(text, grpcPrefix):
		n.Object.Kind = object.GRPCRoute
	case strings.HasPrefix(text, IngressPrefix):
		n.Object.Kind = object.Ingress
	case strings.HasPrefix(text, classPrefix):
		n.Object.Kind = object.IngressParameters
	default:
		n.Object.Kind = object.HTTPRoute
	}
	rest := text[len(n.prefix()):]
	n.Object.Namespace, rest, _ = strings.Cut(rest, "/")
	n.Object.Name, rest, _ = strings.Cut(rest, "/")
	n.Rule, rest, _ = strings.Cut(rest, "/")
	match, _, _ := strings.Cut(rest, "/")
	if match == "" { // common in the mesh, and Atoi allocates its error
		return Name{}, false
	}
	index, err := strconv.Atoi(match)
	if err != nil {
		return Name{}, false
	}
	n.Match, n.Variants = index, rest[len(match):]
	return n, true
}
