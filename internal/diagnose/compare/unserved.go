package compare

import "slices"

const unservedMessage = "both answer only 404, as a default backend does; check the addresses and --ingress-class, or compare real URLs with --urls"

// served reports whether a response suggests that the address has a rule for the request.
func (r Response) served() bool { return !r.failed() && r.Status != 404 }

// markUnserved doubts the 404s of each source that got no other response on the same scheme and host. Two proxies that
// lack a rule give equal 404s if they share a default backend.
func markUnserved(results []Result) {
	type rule struct{ scheme, host, source string }
	ruleOf := func(r Request, source string) rule { return rule{r.URL.Scheme, r.URL.Host, source} }
	served := map[rule]bool{}
	for _, r := range results {
		for _, source := range r.Request.Sources {
			if r.served {
				served[ruleOf(r.Request, source)] = true
			}
		}
	}
	for i := range results {
		r := &results[i]
		unserved := func(source string) bool { return !served[ruleOf(r.Request, source)] }
		if !r.notFound || r.Message != "" || !slices.ContainsFunc(r.Request.Sources, unserved) {
			continue
		}
		r.Message = unservedMessage
		if r.Verdict == Same {
			r.Verdict = Unknown
		}
	}
}
