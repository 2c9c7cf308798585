package trafficpolicy

import (
	"cmp"
	"errors"
	"fmt"
	"mime"
	"slices"
	"strings"
	"unicode"

	"k8s.io/utils/ptr"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/routepolicy"
)

const maxBodyBytes = 32 << 10

func contentType(c trafficv1.Content) string {
	return ptr.Deref(c.ContentType, "text/plain; charset=utf-8")
}

func checkContent(c trafficv1.Content) error {
	body, t := ptr.Deref(c.Body, ""), contentType(c)
	switch base, _, err := mime.ParseMediaType(t); {
	case len(body) > maxBodyBytes:
		return fmt.Errorf("body has %d bytes; the limit is %d", len(body), maxBodyBytes)
	case strings.ContainsRune(body, 0):
		return errors.New("body must not contain NUL")
	case err != nil || !strings.Contains(base, "/") || strings.ContainsFunc(t, unicode.IsControl):
		return fmt.Errorf("contentType %q is not a media type such as text/html", t)
	}
	return nil
}

// addOuterChains adds the filters that run before or after those of all other policies.
func addOuterChains(e *routepolicy.Effect, spec *trafficv1.TrafficPolicySpec, env routepolicy.Env) {
	named := func(name, field string, build func() (stage.Chain, error)) *stage.Chain {
		chain, err := build()
		chain.Name, e.Invalid = name, cmp.Or(e.Invalid, invalid(field, err).At("spec"))
		return &chain
	}
	if pages := errorPages(e, spec.ErrorPages, env); len(pages) > 0 {
		whole := env.Options().Pages
		e.ErrorPages = named(env.Name("error-pages"), "errorPages", func() (stage.Chain, error) { return traffic.ErrorPageChain(pages, whole) })
		if whole != nil { // the rules of one Ingress name different Services
			e.ErrorPages.Name += "/" + e.ErrorPages.Digest()
		}
	}
	if spec.GRPCWeb != nil {
		e.GRPCWeb = named("grpc-web", "grpcWeb", traffic.GRPCWebChain)
	}
	if slices.ContainsFunc(slices.Concat(e.Action.Redirects, e.Action.Rewrites), route.Capture.ChangesQuery) {
		e.Query = named("query", "rewrites", route.QueryChain)
	}
}

// errorPages converts the pages, and records their problems in e.
func errorPages(e *routepolicy.Effect, list []trafficv1.ErrorPage, env routepolicy.Env) (pages []traffic.ErrorPage) {
	for i, in := range list {
		page := traffic.ErrorPage{Codes: in.Codes, Status: count(in.StatusCode, 0), Path: ptr.Deref(in.Path, "/"), Body: in.Body, ContentType: contentType(in.Content)}
		e.Invalid = cmp.Or(e.Invalid, invalid(fmt.Sprintf("errorPages[%d]", i), checkContent(in.Content)).At("spec"))
		if in.BackendRef != nil {
			cluster, problem := env.Backend(*in.BackendRef, envoy.HTTP1)
			if e.OptionalRefs = cmp.Or(e.OptionalRefs, problem.At(pageBackendPath, i)); problem.IsZero() {
				page.Cluster = cluster
			}
		}
		pages = append(pages, page)
	}
	return pages
}

const pageBackendPath = "spec.errorPages[%d].backendRef"

// references returns the Services of a policy's error pages.
func references(o object.Object) (list []policy.Reference) {
	for i, page := range specOf(o).ErrorPages {
		if ref := page.BackendRef; ref != nil {
			list = append(list, routepolicy.BackendReference(fmt.Sprintf(pageBackendPath, i), *ref))
		}
	}
	return list
}
