package compare

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
)

// Rules adjusts the comparison of response headers. Names can have any case.
type Rules struct {
	IgnoredHeaders []string
	ShownHeaders   []string // headers whose values appear in results, in addition to the well-known ones
}

// Compare returns the verdict for one or more rounds of a request. One round cannot tell a difference from a random
// value, so callers repeat a request that is Different, and pass both rounds.
func (rules Rules) Compare(request Request, rounds ...Round) Result {
	result, base := Result{Request: request}, request.URL
	all := func(holds func(Round) bool) bool {
		return !slices.ContainsFunc(rounds, func(r Round) bool { return !holds(r) })
	}
	lost, isLost := lostAuthentication(base, rounds)
	conclusive := slices.DeleteFunc(slices.Clone(rounds), func(r Round) bool { return r.doubt(base) != "" })
	switch {
	case isLost:
		result.Differences = []Difference{lost}
	case len(conclusive) == 0:
		result.Message = rounds[0].doubt(base)
	default:
		result.compare(rounds, func(r Response) properties { return statusProperties(base, r) })
	}
	// After lost authentication or another status, the headers would only repeat that difference.
	if !isLost && len(conclusive) == len(rounds) && all(func(r Round) bool { return r.Old.Status == r.New.Status }) {
		random := randomCookieNames(rounds)
		result.compare(rounds, func(r Response) properties { return rules.headerProperties(base, r, random) })
	}
	if all(func(r Round) bool { return len(r.Old.Certificates) > 0 && len(r.New.Certificates) > 0 }) {
		result.compare(rounds, func(r Response) properties { return chainProperties(base.Hostname(), r.Certificates) })
		if !isLost {
			result.compare(rounds, clientCertificateProperties)
		}
	}
	for _, r := range rounds {
		result.Message = cmp.Or(result.Message, r.doubt(base), r.notFoundDoubt())
	}
	slices.SortStableFunc(result.Differences, func(a, b Difference) int { return a.Kind.Compare(b.Kind) })
	result.Denied = all(func(r Round) bool { return r.Old.denies(base) && r.New.denies(base) })
	result.notFound = all(func(r Round) bool { return r.Old.Status == 404 && r.New.Status == 404 })
	result.served = all(func(r Round) bool { return r.Old.served() || r.New.served() })
	switch {
	case len(result.Differences) > 0:
		result.Verdict = Different
	case result.Message != "":
		result.Verdict = Unknown
	default:
		result.Verdict = Same
	}
	return result
}

// doubt returns the reason why the statuses and headers of a round prove nothing, or "".
func (r Round) doubt(base *url.URL) string {
	switch {
	case r.Old.Peer != "" && r.Old.Peer == r.New.Peer:
		return "OLD and NEW both lead to " + r.Old.Peer
	case r.Old.failed() && r.New.failed():
		return fmt.Sprintf("both fail: OLD with %s, NEW with %s", r.Old.summary(base), r.New.summary(base))
	case r.Old.Status == 429 || r.New.Status == 429:
		return fmt.Sprintf("a rate limit applied: OLD answers %s, NEW %s; lower --rate", r.Old.summary(base), r.New.summary(base))
	}
	return ""
}

// notFoundDoubt returns a reason if one 404 can come from the backend, and the other from a proxy that lacks the route.
// Envoy's own 404 has no Content-Type, so equal types and lengths rule that out.
func (r Round) notFoundDoubt() string {
	if r.Old.Status != 404 || r.New.Status != 404 {
		return ""
	}
	equal := func(name string) bool { return r.Old.Header.Get(name) == r.New.Header.Get(name) }
	if r.Old.Header.Get("Content-Type") != "" && equal("Content-Type") && equal("Content-Length") {
		return ""
	}
	return "both answer 404, but possibly not from the same backend; compare real URLs with --urls"
}

// compare records the outcome for each property that read finds in any response.
func (result *Result) compare(rounds []Round, read func(Response) properties) {
	var before, after []properties
	union := properties{}
	for n, r := range rounds {
		before = append(before, read(r.Old))
		after = append(after, read(r.New))
		maps.Copy(union, before[n])
		maps.Copy(union, after[n])
	}
	byName := func(a, b property) int { return cmp.Or(a.kind.Compare(b.kind), cmp.Compare(a.name, b.name)) }
	for _, p := range slices.SortedFunc(maps.Keys(union), byName) {
		result.record(p, distinctValues(before, p), distinctValues(after, p))
	}
}

// record takes the distinct values of a property on each address.
func (result *Result) record(p property, before, after []value) {
	overlap := slices.ContainsFunc(before, func(v value) bool { return slices.ContainsFunc(after, v.equal) })
	mayVary := !slices.ContainsFunc(slices.Concat(before, after), func(v value) bool { return !v.mayVary })
	switch {
	case overlap && len(before) == 1 && len(after) == 1:
	case !overlap && (len(before) == 1 || len(after) == 1):
		d := Difference{Kind: p.kind, Name: printable(p.name), Old: cmp.Or(before[0].shown, absent), New: cmp.Or(after[0].shown, absent)}
		result.Differences = append(result.Differences, d)
	case mayVary:
		result.Varying = append(result.Varying, p.String())
	default:
		result.Message = cmp.Or(result.Message, fmt.Sprintf("the %s changes from one request to the next", p))
	}
}

func distinctValues(responses []properties, p property) (out []value) {
	for _, ps := range responses {
		if !slices.ContainsFunc(out, ps[p].equal) {
			out = append(out, ps[p])
		}
	}
	return out
}
