package route

import (
	"regexp"
	"strings"
)

// GRPCContent returns the condition that selects gRPC and gRPC-Web calls.
func GRPCContent() HeaderMatch {
	return HeaderMatch{Name: "content-type", Value: "application/grpc", Prefix: true}
}

// preflightConditions converts header conditions into those for the preflight of a gRPC-Web call. A preflight has the names
// of the call's metadata, but not their values.
func preflightConditions(headers []HeaderMatch) (list []HeaderMatch) {
	for _, h := range headers {
		if h == GRPCContent() {
			h.Name = "x-grpc-web" // other preflights announce a content type too
		}
		if !strings.HasPrefix(h.Name, ":") && h.Name != "origin" && h.Name != "host" {
			h = HeaderMatch{Name: "access-control-request-headers", Value: `(?i)(?:.*[, ])?` + regexp.QuoteMeta(h.Name) + `(?:[, ].*)?`, Regex: true}
		}
		list = append(list, h)
	}
	return list
}
