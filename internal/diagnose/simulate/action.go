package simulate

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/route"
)

// Action is what Envoy does with a share of the requests. Either Cluster or Status is set.
type Action struct {
	Route string  // the name of the Envoy route
	Share float64 // above 0, up to 1

	Cluster   string
	Authority string // the Host header that the backend receives
	Target    string // the path and query that the backend receives

	Status   uint32 // the status of a response from Envoy itself
	Location string
}

// Route evaluates the Envoy routes of one match, in order. It returns their actions for the request or, if
// there are none, the condition that the last route failed on.
func (r Request) Route(routes []*routev3.Route) ([]Action, Mismatch, error) {
	var actions []Action
	var failed Mismatch
	var taken uint32 // all routes compare their fraction with the same random value
	for _, m := range routes {
		var err error
		if failed, err = r.mismatch(m.GetMatch()); err != nil {
			return nil, Mismatch{}, fmt.Errorf("route %s: %w", m.GetName(), err)
		}
		below := uint32(route.Million)
		if f := m.GetMatch().GetRuntimeFraction(); f != nil {
			below = f.GetDefaultValue().GetNumerator()
		}
		if failed != (Mismatch{}) || below <= taken {
			continue
		}
		list, err := r.actions(m, float64(below-taken)/route.Million)
		if err != nil {
			return nil, Mismatch{}, fmt.Errorf("route %s: %w", m.GetName(), err)
		}
		actions, taken = append(actions, list...), below
	}
	if len(actions) > 0 {
		return actions, Mismatch{}, nil
	}
	return nil, failed, nil
}

func (r Request) actions(m *routev3.Route, share float64) ([]Action, error) {
	base := Action{Route: m.GetName(), Share: share}
	r.Path, r.Query = route.ChangeQuery(m.GetName(), r.Path, r.Query)
	var err error
	switch a := m.GetAction().(type) {
	case *routev3.Route_DirectResponse:
		base.Status = a.DirectResponse.GetStatus()
		return []Action{base}, nil
	case *routev3.Route_Redirect:
		base.Status = route.RedirectStatus(a.Redirect.GetResponseCode())
		base.Location, err = r.location(m)
		return []Action{base}, err
	case *routev3.Route_Route:
		base.Authority = cmp.Or(a.Route.GetHostRewriteLiteral(), r.joined(a.Route.GetHostRewriteHeader()), r.Authority)
		base.Target, err = r.rewrite(m.GetMatch(), a.Route.GetPrefixRewrite(), a.Route.GetRegexRewrite())
		return split(base, a.Route), err
	default:
		return nil, fmt.Errorf("action %T is not supported", a)
	}
}

// split returns a copy of base for each cluster of a route.
func split(base Action, a *routev3.RouteAction) []Action {
	clusters := a.GetWeightedClusters().GetClusters()
	if len(clusters) == 0 {
		base.Cluster = a.GetCluster()
		return []Action{base}
	}
	var total float64
	for _, c := range clusters {
		total += float64(c.GetWeight().GetValue())
	}
	list := make([]Action, len(clusters))
	for i, c := range clusters {
		list[i] = base
		list[i].Cluster, list[i].Share = c.GetName(), base.Share*float64(c.GetWeight().GetValue())/total
	}
	return list
}

// groupReference matches a group in an RE2 substitution.
var groupReference = regexp.MustCompile(`\\([0-9])`)

// rewrite returns the path and query after a prefix or regex rewrite.
func (r Request) rewrite(m *routev3.RouteMatch, prefix string, regex *matcherv3.RegexMatchAndSubstitute) (string, error) {
	switch {
	case prefix != "":
		matched := cmp.Or(m.GetPrefix(), m.GetPathSeparatedPrefix(), r.Path)
		return prefix + r.Path[len(matched):] + r.Query, nil
	case regex != nil:
		re, err := regexp.Compile(regex.GetPattern().GetRegex())
		if err != nil {
			return "", err
		}
		template := groupReference.ReplaceAllString(strings.ReplaceAll(regex.GetSubstitution(), "$", "$$"), "$${$1}")
		return re.ReplaceAllString(r.Path, template) + r.Query, nil
	}
	return r.Path + r.Query, nil
}

// location returns the Location header of a redirect.
func (r Request) location(m *routev3.Route) (string, error) {
	d := m.GetRedirect()
	target, err := r.rewrite(m.GetMatch(), d.GetPrefixRewrite(), d.GetRegexRewrite())
	if err != nil {
		return "", err
	}
	r.Path, _, _ = strings.Cut(target, "?") // Envoy rewrites the request itself, so response headers read the result
	r.Query = target[len(r.Path):]
	if d.GetPathRedirect() != "" {
		target = d.GetPathRedirect() + r.Query
	}
	scheme := cmp.Or(d.GetSchemeRedirect(), strings.Join(r.Values("x-forwarded-proto"), ","))
	host := cmp.Or(d.GetHostRedirect(), r.Authority)
	if port := d.GetPortRedirect(); port != 0 {
		host = fmt.Sprintf("%s:%d", WithoutPort(host), port)
	}
	return r.changeLocation(m, scheme+"://"+host+"/"+strings.TrimPrefix(target, "/"))
}

// WithoutPort returns the host of an authority. An IPv6 address keeps its brackets.
func WithoutPort(authority string) string {
	if i := strings.LastIndexByte(authority, ':'); i > strings.LastIndexByte(authority, ']') {
		return authority[:i]
	}
	return authority
}
