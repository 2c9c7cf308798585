package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/trace"
)

// The page shows at most this many of the closest candidates, and this many examples.
const (
	shownCandidates = 25
	shownExamples   = 4
)

type tracePage struct {
	URL, Method, Headers, Gateway, From string // the form
	HasMesh                             bool

	Error    string
	Result   *trace.Result
	Summary  badge
	Problems []*problemGroup
	Omitted  int      // candidates
	Examples []string // URLs to try
}

func (c *Console) traceView(ctx context.Context, p *page) tracePage {
	p.Title, p.RefreshSeconds = "Trace", 5
	get := func(name string) string { return strings.TrimSpace(p.query.Get(name)) }
	v := tracePage{URL: get("url"), Method: get("method"), Headers: get("headers"), Gateway: get("gateway"), From: get("from"), HasMesh: c.source.onCluster()}
	c.status.want() // a change of status reloads the objects
	if v.URL != "" && !p.isRefresh {
		c.objects.refresh() // no status shows a change of endpoints
	}
	o := c.readObjects(ctx, p, "the trace")
	q, err := v.query(o)
	switch {
	case v.URL != "" && err != nil:
		v.Error = err.Error()
	case o == nil:
	case v.URL == "":
		v.Examples = o.examples()
	default:
		o.graph.Lock()
		defer o.graph.Unlock()
		v.show(o.Trace(ctx, q))
	}
	if v.Result != nil {
		v.addProblems(cmp.Or(c.traffic.want().value, &trafficHistory{}))
	}
	return v
}

// query parses the form. o may be nil.
func (v *tracePage) query(o *objectIndex) (q trace.Query, err error) {
	in := trace.Input{URL: v.URL, Method: v.Method}
	if scheme, _, found := strings.Cut(in.URL, "://"); !found || strings.ContainsAny(scheme, "/?") {
		in.URL = "http://" + in.URL
	}
	if o != nil {
		in.Port = o.PortBeforeOffset(in.URL)
	}
	for line := range strings.Lines(v.Headers) {
		if line = strings.TrimSpace(line); line != "" {
			in.Headers = append(in.Headers, line)
		}
	}
	switch q.Gateway = v.Gateway; {
	case v.From != "" && v.Gateway != "":
		return q, errors.New("a caller in the mesh does not pass a Gateway; clear one of the two fields")
	case v.From != "":
		if q.From, err = trace.ParseCaller(v.From); err != nil {
			return q, fmt.Errorf("invalid caller %q: %w", v.From, err)
		}
	}
	q.Request, err = trace.NewRequest(in)
	return q, err
}

func (v *tracePage) show(r *trace.Result, err error) {
	if errors.Is(err, trace.ErrAmbiguous) {
		err = fmt.Errorf("%w; enter one as Gateway under More options", err)
	}
	if errors.Is(err, trace.ErrNoGateway) {
		err = fmt.Errorf("%w; for a call in the mesh, enter a caller under More options", trace.ErrNoGateway)
	}
	if err != nil {
		v.Error = err.Error()
		return
	}
	for i := range r.Outcomes { // the diagram shows only what the rule rewrites
		if o := &r.Outcomes[i]; strings.HasSuffix(r.Request.URL, "://"+o.Host+o.Path) || strings.HasSuffix(r.Request.URL+"/", "://"+o.Host+o.Path) {
			o.Host, o.Path = "", ""
		}
	}
	all := len(r.Candidates)
	if r.Rule != nil {
		r.Candidates = slices.DeleteFunc(r.Candidates, trace.Candidate.Distant)
	}
	r.Candidates = r.Candidates[:min(len(r.Candidates), shownCandidates)]
	v.Result, v.Omitted, v.Summary = r, all-len(r.Candidates), summarize(r)
}

// addProblems adds the causes that the trace predicts, and the failures that proxies count on the same path.
func (v *tracePage) addProblems(traffic *trafficHistory) {
	var problems []Problem
	for _, e := range v.Result.Causes {
		p := explained(e)
		p.Warning = e.Guess
		problems = append(problems, p)
	}
	predicted := len(problems)
	for _, f := range traffic.failing {
		if v.Summary.Tone == good && f.isOnPath(v.Result) {
			problems = append(problems, f.Problem)
		}
	}
	v.Problems = group(problems, shownProblems)
	switch {
	case v.Summary.Tone != good:
	case slices.ContainsFunc(problems[:predicted], isError):
		v.Summary = badge{bad, "The request has a backend, but fails"}
	case len(problems) > predicted:
		v.Summary = badge{warning, "The request has a backend, but similar requests fail"}
	case predicted > 0:
		v.Summary = badge{neutral, "The request has a backend, but may fail"}
	}
}

// isOnPath is false for a denial, because the trace decides that for its own request.
func (f failing) isOnPath(r *trace.Result) bool {
	switch {
	case isDenial(f.Cause):
		return false
	case r.Gateway != "":
		return r.Rule != nil && r.Rule.Route == f.Object && r.Gateway == "Gateway/"+f.row.Gateway
	}
	backend := fmt.Sprint(cmp.Or(f.row.Service, f.row.Host), ":", f.row.Port)
	return f.row.Gateway == "" && slices.ContainsFunc(r.Outcomes, func(o trace.Outcome) bool { return o.Backend == backend })
}

// summarize says in a few words what happens to the request.
func summarize(r *trace.Result) badge {
	first := r.Outcomes[0]
	forwards := slices.ContainsFunc(r.Outcomes, func(o trace.Outcome) bool { return o.Backend != "" })
	switch fails := slices.ContainsFunc(r.Outcomes, func(o trace.Outcome) bool { return o.Closed || o.Status >= 400 }); {
	case r.Verdict == trace.Denied:
		return badge{bad, "The mesh denies the call"}
	case forwards && fails:
		return badge{warning, "Only a share of the requests reaches a backend"}
	case first.Closed:
		return badge{bad, "The connection is closed"}
	case fails:
		return badge{bad, fmt.Sprintf("The proxy responds with %d", first.Status)}
	case !forwards:
		return badge{neutral, fmt.Sprintf("The proxy responds with %d", first.Status)}
	case r.Verdict == trace.Audited:
		return badge{warning, "The call passes only because of audit mode"}
	case r.Verdict == trace.Unknown:
		return badge{warning, "The mesh may deny the call"}
	case slices.ContainsFunc(r.Policies, func(p trace.Policy) bool { return p.Restricts }):
		return badge{neutral, "The request reaches a backend if it passes the policies"}
	}
	return badge{good, "The request reaches a backend"}
}

// examples returns the URLs of the first routes that are served.
func (o *objectIndex) examples() (urls []string) {
	o.graph.Lock()
	defer o.graph.Unlock()
	for _, r := range o.routes[:min(len(o.routes), 3*shownExamples)] {
		if r.Key.Kind == grpcRoute || len(urls) == shownExamples {
			continue
		}
		for _, s := range trace.DescribeRoute(o.Translation, r.Key).Sites {
			if last := s.Rules[len(s.Rules)-1].Example.URL; last != "" && !slices.Contains(urls, last) {
				urls = append(urls, last)
				break
			}
		}
	}
	return urls
}
