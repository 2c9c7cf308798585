package envoygateway

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

type filterSpec struct {
	DirectResponse *response `json:"directResponse"`
	URLRewrite     struct {
		Hostname *struct {
			Type string `json:"type"`
		} `json:"hostname"`
		Path *struct {
			Type  string       `json:"type"`
			Regex regexRewrite `json:"replaceRegexMatch"`
		} `json:"path"`
		AppendXForwardedHost raw `json:"appendXForwardedHost" differs:"backends always get X-Forwarded-Host"`
	} `json:"urlRewrite"`
}

type regexRewrite struct {
	Pattern      string `json:"pattern"`
	Substitution string `json:"substitution"`
}

func (b *ruleBuilder) convertFilters() {
	var kept []gatewayv1.HTTPRouteFilter
	var rewrite gatewayv1.HTTPURLRewriteFilter
	for i, f := range b.http.Filters {
		field := fmt.Sprintf("%s.filters[%d]", b.field, i)
		switch {
		case f.RequestMirror != nil:
			b.convertBackend(field, &f.RequestMirror.BackendRef)
		case f.URLRewrite != nil && f.URLRewrite.Path != nil && strings.Contains(ptr.Deref(f.URLRewrite.Path.ReplaceFullPath, ""), "?"):
			b.spec.Rewrites = []trafficv1.Rewrite{{Pattern: "/.*", Path: strings.ReplaceAll(*f.URLRewrite.Path.ReplaceFullPath, "$", "$$")}}
			b.v.Differs(field, "the request's query follows that of the new path after & instead of a second ?")
			rewrite.Hostname = cmp.Or(f.URLRewrite.Hostname, rewrite.Hostname)
			continue
		case f.ExtensionRef != nil:
			converted := b.convertExtension(f.ExtensionRef, &rewrite)
			if converted {
				continue
			}
			b.v.Unsupported(field, "%s %s is not in the input or cannot be converted, so the rule responds with 500", f.ExtensionRef.Kind, f.ExtensionRef.Name)
		}
		kept = append(kept, f)
	}
	switch i := slices.IndexFunc(kept, func(f gatewayv1.HTTPRouteFilter) bool { return f.URLRewrite != nil }); {
	case rewrite.Hostname == nil:
	case i < 0:
		kept = append(kept, gatewayv1.HTTPRouteFilter{Type: gatewayv1.HTTPRouteFilterURLRewrite, URLRewrite: &rewrite})
	default:
		kept[i].URLRewrite.Hostname = rewrite.Hostname
	}
	b.http.Filters = kept
}

// convertExtension converts an HTTPRouteFilter, and reports whether it could.
func (b *ruleBuilder) convertExtension(ref *gatewayv1.LocalObjectReference, rewrite *gatewayv1.HTTPURLRewriteFilter) bool {
	s := b.c.filters[key.Name{Namespace: b.v.Key.Namespace, Name: string(ref.Name)}]
	if s == nil || ref.Group != group || object.Kind(ref.Kind) != s.Key.Kind {
		return false
	}
	s.used = true
	if !s.valid {
		return false
	}
	in := specOf[filterSpec](effective{source: s})
	if host := in.URLRewrite.Hostname; host != nil {
		if host.Type != "Backend" || len(b.backendHosts) != 1 || b.backendHosts[0] == "" {
			s.Unsupported("spec.urlRewrite.hostname", "Aether rewrites to a fixed hostname, so the rule of %s needs Backends with one hostname", b.v.Key)
			return false
		}
		rewrite.Hostname = new(gatewayv1.PreciseHostname(b.backendHosts[0]))
	}
	if path := in.URLRewrite.Path; path != nil {
		entry, err := s.wholePathRewrite(path.Regex)
		if err != nil {
			s.Unsupported(regexField, "%v", err)
			return false
		}
		b.spec.Rewrites = []trafficv1.Rewrite{entry}
	}
	if direct := in.DirectResponse; direct != nil {
		b.spec.DirectResponse = &trafficv1.DirectResponse{StatusCode: ptr.Deref(direct.StatusCode, 200), Content: b.c.responseContent(s, "spec.directResponse", *direct)}
		b.http.BackendRefs = nil // Without its policy, the rule must not reach a backend.
	}
	b.sources = append(b.sources, s)
	return true
}

const regexField = "spec.urlRewrite.path.replaceRegexMatch"

// substitutionToken matches the parts of an RE2 substitution that a rewrite writes differently.
var substitutionToken = regexp.MustCompile(`\\[0-9]|\$`)

// wholePathRewrite converts a substitution within the path. It captures the text around the match in further groups.
func (s *source) wholePathRewrite(in regexRewrite) (trafficv1.Rewrite, error) {
	parsed, err := syntax.Parse(in.Pattern, syntax.Perl)
	if err != nil {
		return trafficv1.Rewrite{}, err
	}
	atStart := parsed.Op == syntax.OpConcat && parsed.Sub[0].Op == syntax.OpBeginText
	atEnd := parsed.Op == syntax.OpConcat && parsed.Sub[len(parsed.Sub)-1].Op == syntax.OpEndText
	out, shift := trafficv1.Rewrite{Pattern: in.Pattern}, 0
	if !atStart || !atEnd {
		if parsed.MaxCap() > 7 || strings.Contains(in.Substitution, `\0`) {
			return out, errors.New("start the pattern with ^ and end it with $")
		}
		out.Pattern = "(?:" + in.Pattern + ")"
	}
	switch {
	case atStart:
	case strings.IndexAny(strings.TrimLeft(in.Pattern, "("), "/.") == 0: // The match can include the leading slash.
		s.Differs(regexField, "only a match at the start of the path is replaced")
	default:
		s.Differs(regexField, "only the first match after the leading slash is replaced")
		out = trafficv1.Rewrite{Pattern: "(/.*?)" + out.Pattern, Path: "$1"}
		shift = 1
	}
	out.Path += substitutionToken.ReplaceAllStringFunc(in.Substitution, func(token string) string {
		if token == "$" {
			return "$$"
		}
		return fmt.Sprint("$", int(token[1]-'0')+shift)
	})
	if !atEnd {
		out.Pattern += "(.*)"
		out.Path += fmt.Sprint("$", parsed.MaxCap()+shift+1)
	}
	return out, nil
}
