package ingress

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/httpmatch"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/ingress/nginx"
)

// readPseudoHeaders replaces the conditions on the host, the request's target and the client address, which no HTTPRoute can have.
func (v *virtualHost) readPseudoHeaders(r *rule) {
	list := r.Headers
	r.Headers = slices.DeleteFunc(slices.Clone(list), func(h route.HeaderMatch) bool {
		return h.Name == route.Authority || h.Name == route.Target || h.Name == hcm.ClientAddressHeader
	})
	for _, h := range list {
		switch {
		case h.Name == hcm.ClientAddressHeader:
			v.giveUp(r, "an HTTPRoute cannot test $remote_addr, as clientIP of an AuthPolicy can")
		case nginx.TestsQuery(h):
			v.giveUp(r, "an HTTPRoute cannot test the whole query, or a parameter in any letter case")
		case h.Name == route.Target:
			v.readTarget(r, h)
		case h.Name != route.Authority:
		case hostname.IsWildcard(r.site.Name):
			v.giveUp(r, "an HTTPRoute cannot compare a wildcard host with %s", h.Value)
		case v.Matches(h.Value, r.site.Name) == h.Invert:
			v.remove(r)
		}
	}
}

// readTarget applies a condition on the path and query to the path alone, unless that admits more requests.
func (v *virtualHost) readTarget(r *rule, h route.HeaderMatch) {
	const odd = `.*(?://|[^!"$&-~]).*` // other spellings are not at issue here
	onPath, err := route.DecodedPathCondition(h.Value)
	if err != nil {
		v.giveUp(r, "an HTTPRoute cannot compare the query with %s", h.Value)
		return
	}
	own := httpmatch.Expression(r.Path)
	lost, gained := v.Path([]string{own, h.Value}, []string{onPath.Value, odd}), v.Path([]string{own, onPath.Value}, []string{h.Value, odd})
	if h.Invert {
		lost, gained = gained, lost
	}
	if lost.Exists && restricts(&r.Rule) || (gained.Exists || lost.Exists) && r.forwards() && r.guarded {
		v.giveUp(r, "an HTTPRoute cannot compare the query with %s", h.Value)
		return
	}
	r.Patterns = append(r.Patterns, expansion.Pattern{Regex: h.Value, Invert: h.Invert})
	if lost.Exists || gained.Exists {
		r.site.ingress.Note(migrate.Warning, r.field(), "only the path is compared with %s, and not the query", h.Value)
	}
}

// resolveExceptions removes the patterns that a path must not match. The rules that serve those paths move ahead.
func (v *virtualHost) resolveExceptions(r *rule) {
	_, none := r.conditions()
	r.Patterns = slices.DeleteFunc(r.Patterns, func(p expansion.Pattern) bool { return p.Invert })
	for _, except := range none {
		if !slices.Contains(v.rules, r) {
			return
		}
		ahead, complete := v.serving(r, except)
		if !complete {
			v.giveUp(r, "an HTTPRoute cannot exclude the paths that match %s", except)
			continue
		}
		v.rules = slices.DeleteFunc(v.rules, func(o *rule) bool { return slices.Contains(ahead, o) })
		v.rules = slices.Insert(v.rules, slices.Index(v.rules, r), ahead...)
	}
}

// serving returns the rules after r that serve the paths of an exception, limited to those paths. complete is false
// if some of the paths have no such rule.
func (v *virtualHost) serving(r *rule, except string) (list []*rule, complete bool) {
	var served []string
	for _, o := range v.after(r) {
		all, none := o.conditions()
		if !v.Path(append(slices.Clip(all), except), append(none, served...)).Exists {
			continue
		}
		if len(none) > 0 {
			return nil, false
		}
		if !v.Within(all[0], except) {
			if o.stays() {
				return nil, false
			}
			o = o.clone()
			o.Patterns, o.guarded = append(o.Patterns, expansion.Pattern{Regex: except}), true // it keeps requests from r
		}
		if list = append(list, o); len(all) == 1 && len(o.Headers) == 0 {
			served = append(served, all[0])
		}
	}
	return list, !v.Path([]string{httpmatch.Expression(r.Path), except}, served).Exists
}

// resolveMissingHeaders removes the conditions that hold for a missing header. The later rules of the same path
// move ahead, with the opposite condition.
func (v *virtualHost) resolveMissingHeaders(r *rule) {
	for _, h := range slices.Clone(r.Headers) {
		if !h.Invert && !h.OrEmpty || !slices.Contains(v.rules, r) {
			continue
		}
		r.Headers = slices.DeleteFunc(r.Headers, func(o route.HeaderMatch) bool { return o == h })
		if !h.Invert && !v.Text([]string{".*"}, []string{httpmatch.Values(h)}).Exists {
			continue
		}
		opposite, known := v.opposite(h)
		if !known {
			v.giveUp(r, "an HTTPRoute cannot match the requests that lack the header %s or a value of it", h.Name)
			continue
		}
		var ahead []*rule
		for _, o := range v.after(r) {
			if o.site == r.site && o.Path == r.Path && !slices.Contains(o.Headers, h) {
				o = o.clone()
				o.Headers, ahead = append(o.Headers, opposite), append(ahead, o)
			}
		}
		v.rules = slices.Insert(v.rules, slices.Index(v.rules, r), ahead...)
		for _, o := range ahead {
			v.resolveMissingHeaders(o)
		}
	}
}

// opposite returns the condition for the requests that fail h, if it needs the header to be present.
func (v *virtualHost) opposite(h route.HeaderMatch) (route.HeaderMatch, bool) {
	own, out := httpmatch.Values(h), route.HeaderMatch{Name: h.Name, Regex: true}
	if h.Invert {
		out.Value = own
		return out, h.OrEmpty && !v.Matches(own, "")
	}
	for _, out.Value = range []string{".+", "[^0].*|0.+"} {
		if !v.Text([]string{own, out.Value}, nil).Exists && !v.Text([]string{".*"}, []string{own, out.Value}).Exists {
			return out, true
		}
	}
	return out, false
}

var (
	// methods lists the methods that an HTTPRoute can match, and otherMethods the further ones that a proxy accepts.
	methods      = strings.Fields("GET HEAD POST PUT DELETE OPTIONS TRACE PATCH")
	otherMethods = strings.Fields(`ACL BIND CHECKOUT COPY LINK LOCK M-SEARCH MERGE MKACTIVITY MKCALENDAR MKCOL MOVE NOTIFY PROPFIND PROPPATCH
		PURGE REBIND REPORT SEARCH SOURCE SUBSCRIBE UNBIND UNLINK UNLOCK UNSUBSCRIBE`)
)

// buildMatches converts the remaining conditions.
func (v *virtualHost) buildMatches(r *rule) {
	path, exact := v.singlePath(r)
	if !exact {
		v.giveUp(r, "an HTTPRoute cannot compare a path with both %s and %s", httpmatch.Expression(r.Path), r.Patterns[0].Regex)
		r.Path, r.Patterns = path, nil
	}
	isMethod := func(h route.HeaderMatch) bool { return h.Name == route.Method }
	headers, exact := v.Distinct(slices.DeleteFunc(slices.Clone(r.Headers), isMethod))
	if !exact {
		v.giveUp(r, "an HTTPRoute cannot have two conditions on one header")
		r.Headers = nil
	}
	m := httpmatch.NewRanked(path, r.guarded)
	if m.Headers = headers; !slices.ContainsFunc(r.Headers, isMethod) {
		r.matches = []httpmatch.Ranked{m}
		return
	}
	fails := func(method string) bool {
		return slices.ContainsFunc(r.Headers, func(h route.HeaderMatch) bool { return isMethod(h) && !v.Matches(httpmatch.Values(h), method) })
	}
	if others := slices.DeleteFunc(slices.Clone(otherMethods), fails); len(others) > 0 {
		if restricts(&r.Rule) {
			v.giveUp(r, "an HTTPRoute cannot match the method %s", others[0])
			r.Headers, r.matches = headers, []httpmatch.Ranked{m}
			return
		}
		r.site.ingress.Note(migrate.Warning, r.field(), "an HTTPRoute cannot match the method %s, so those requests go to the next rule", strings.Join(others, ", "))
	}
	for _, m.Method = range slices.DeleteFunc(slices.Clone(methods), fails) {
		r.matches = append(r.matches, m)
	}
	if len(r.matches) == 0 {
		v.remove(r)
	}
}

// singlePath returns one condition for the path and the patterns of a rule. If exact is false, it covers more paths.
func (v *virtualHost) singlePath(r *rule) (path route.PathMatch, exact bool) {
	path = r.Path
	for _, p := range r.Patterns {
		own := httpmatch.Expression(path)
		if v.Within(own, p.Regex) {
			continue
		}
		candidates := intersections(own, p.Regex)
		i := slices.IndexFunc(candidates, func(c string) bool {
			return v.Within(c, own) && v.Within(c, p.Regex) && !v.Path([]string{own, p.Regex}, []string{c}).Exists
		})
		if i < 0 {
			return path, false
		}
		path = route.PathMatch{Kind: route.PathRegex, Value: candidates[i], Decoded: true}
		if only := v.Path(candidates[i:i+1], nil).Text; only != "" && v.Within(candidates[i], regexp.QuoteMeta(only)) {
			path.Kind, path.Value = route.PathExact, only
		}
	}
	return path, true
}

// intersections returns expressions that may match just the paths that both arguments match.
func intersections(path, pattern string) []string {
	list := []string{pattern}
	tail, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil || tail.Op != syntax.OpConcat || tail.Sub[0].Op != syntax.OpStar {
		return list
	}
	tail.Sub = tail.Sub[1:] // the pattern can match anywhere
	start := strings.TrimSuffix(path, "(?:/.*)?")
	return append(list, "(?:"+path+")(?:"+tail.String()+")", "(?:"+start+")/.*(?:"+tail.String()+")")
}

// coverSpellings handles a path that is only redirected here, but restricted on another listener. No guard covers
// its other spellings on this one, so they must not reach a later rule that forwards them.
func (v *virtualHost) coverSpellings(r *rule) {
	if !r.guarded || restricts(&r.Rule) || r.Redirect == nil || r.Redirect.Scheme != "https" || httpmatch.Expression(r.Path) == httpmatch.AnyPath {
		return
	}
	if slices.ContainsFunc(v.after(r), func(o *rule) bool {
		return (o.forwards() || o.stays() && o.place.Redirect == nil) && v.Overlap(httpmatch.Expression(o.Path), httpmatch.Expression(r.Path))
	}) {
		for i := range r.matches {
			r.matches[i] = r.matches[i].AsRegex(0)
		}
	}
}
