package console

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/tap"
	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
)

// shownRequests is the number of requests that a page keeps.
const shownRequests = 100

// requestLog holds the last requests of a tap. It is immutable.
type requestLog struct {
	requests    []request // newest first
	seen        int
	dropped     int
	incomplete  []instance.Gap
	unavailable []failure.Explanation
	refused     []tap.Refusal // the last one of each caller and port
}

type request struct {
	tap.Request
	Number int    // unique in its log
	Trace  string // the link for a failed request
}

// Badge returns the status of the response.
func (r request) Badge() badge {
	b := badge{good, strings.TrimSpace(fmt.Sprint(r.Status, " ", r.GRPCStatus))}
	if r.Status == 0 {
		b.Text = "None"
	}
	if r.Failed {
		b.Tone = bad
	} else if r.Status >= 400 {
		b.Tone = warning
	}
	return b
}

// extend returns the log with the requests since the last poll.
func extend(ctx context.Context, t *tap.Session, last *requestLog) (*requestLog, error) {
	batch, err := t.Poll(ctx)
	next := requestLog{}
	if last != nil {
		next = *last
	}
	var added []request
	for i, r := range slices.Backward(batch.Requests) {
		added = append(added, request{Request: r, Number: next.seen + i})
	}
	added = append(added, next.requests...)
	next.requests, next.incomplete = added[:min(len(added), shownRequests)], batch.Incomplete
	next.seen, next.dropped = next.seen+len(batch.Requests), next.dropped+int(batch.Dropped)
	next.unavailable = batch.Unavailable
	for _, r := range batch.Refused {
		others := slice.Filter(next.refused, func(o tap.Refusal) bool { return o.Address != r.Address || o.Port != r.Port })
		next.refused = others[max(0, len(others)-shownRequests):]
		next.refused = append(next.refused, r)
	}
	return &next, err
}

// problems returns the failures that leave no request.
func (l *requestLog) problems() (list []Problem) {
	for _, e := range l.unavailable {
		list = append(list, explained(e))
	}
	for _, r := range l.refused {
		p := explained(r.Cause)
		p.Traffic = "Last at " + r.Time.Local().Format(time.TimeOnly)
		list = append(list, p)
	}
	slices.SortFunc(list, func(a, b Problem) int { return strings.Compare(a.Message, b.Message) })
	return list
}

type requestsPage struct {
	Of, Status           string // the form
	Error                string
	Active               []activeObject // the routes and Services with traffic
	Pager                pager
	Measured             bool
	IsService, IsGateway bool
	Problems             []*problemGroup

	Requests      []request
	Seen, Dropped int
	Empty         string // why there are no requests
}

type activeObject struct {
	Name string
	Rate float64
}

func (c *Console) requestsView(ctx context.Context, p *page) requestsPage {
	p.Title, p.RefreshSeconds = "Requests", 1
	v := requestsPage{Of: strings.TrimSpace(p.query.Get("of")), Status: strings.TrimSpace(p.query.Get("status"))}
	if v.Of == "" {
		traffic := c.readTraffic(ctx, p)
		v.Measured = traffic.isMeasured()
		v.Active, v.Pager = paginate(p, "requests", traffic.active())
		return v
	}
	traffic := c.traffic.want().value
	k, _ := object.ParseKey(v.Of)
	v.IsService, v.IsGateway = k.Kind == object.Service, k.Kind == object.Gateway
	filter, err := filterFor(k, v.Status)
	if err != nil {
		v.Error = err.Error()
		return v
	}
	if v.IsService && c.source.onCluster() && isNamespace(k.Namespace) {
		c.workloads.get(k.Namespace).want().value.noteRoute(p, k.Name)
	}
	f := c.taps.get(filter)
	r := f.read(ctx)
	if log := explain(p, f, r, "new requests"); log != nil {
		v.Requests, v.Seen, v.Dropped = c.withTraces(log.requests), log.seen, log.dropped
		v.Problems = group(log.problems(), shownProblems)
	}
	if v.Measured = r.value != nil && r.err == nil; v.Measured {
		noteGaps(p, r.value.incomplete)
	}
	if len(v.Requests) == 0 {
		v.Empty = whyNoRequests(k, v.Status, traffic, c.objects.want().value)
	}
	return v
}

func filterFor(k object.Key, status string) (tap.Filter, error) {
	filter, name := tap.Filter{Status: status}, k.Namespace+"/"+k.Name
	switch {
	case k.Namespace != "" && k.Kind == object.Service:
		filter.Service = name
	case k.Namespace != "" && k.Kind == object.Gateway:
		filter.Gateway = name
	case k.Namespace != "" && hasRequests(k.Kind):
		filter.RouteKind, filter.Route = string(k.Kind), name
	default:
		return filter, errors.New("write the object as KIND/NAMESPACE/NAME, where KIND is HTTPRoute, GRPCRoute, Ingress, Service or Gateway")
	}
	return filter, filter.Validate()
}

// withTraces returns a copy in which the failed requests have links.
func (c *Console) withTraces(requests []request) []request {
	requests = slices.Clone(requests)
	for i, r := range requests {
		if r.Failed {
			requests[i].Trace = c.objects.want().value.requestTraceLink(r.Request.Request)
		}
	}
	return requests
}

// whyNoRequests explains an empty log. traffic and objects may be nil.
func whyNoRequests(k object.Key, status string, traffic *trafficHistory, objects *objectIndex) string {
	name := k.Namespace + "/" + k.Name
	isActive := traffic != nil && slices.ContainsFunc(traffic.active(), func(a activeObject) bool { return a.Name == k.String() })
	switch {
	case isActive && status != "":
		return fmt.Sprintf("%s has traffic, but no response has had the status %s yet.", k, status)
	case isActive:
	case traffic != nil && k.Kind == object.Service && slices.ContainsFunc(traffic.TCP, func(r top.ConnectionRow) bool { return r.Service == name }):
		return fmt.Sprintf(`The traffic of %s is carried as TCP, so it has no requests. "aetherctl get workloads" shows the reason.`, k)
	case objects != nil && objects.Translation.Documents[k] == nil && !objects.isUnread(k):
		return fmt.Sprintf("%s does not exist.", k)
	case k.Kind == object.Gateway:
		return "No request without a route has been seen since this page was opened. For the others, watch their route."
	}
	return "No request has ended since this page was opened. Only requests through a Gateway or from meshed pods appear."
}

// active lists the routes and then the Services that have requests, each by name.
func (h *trafficHistory) active() (list []activeObject) {
	rates := map[string]float64{}
	for _, r := range h.Routes {
		if r.Route != "" {
			rates[r.RouteKind+"/"+r.Route] += r.RequestsPerSecond
		}
	}
	for _, r := range h.Services {
		if r.Service != "" {
			rates[string(object.Service)+"/"+r.Service] += r.RequestsPerSecond
		}
	}
	for name, rate := range rates {
		list = append(list, activeObject{name, rate})
	}
	slices.SortFunc(list, func(a, b activeObject) int { return strings.Compare(a.Name, b.Name) })
	return list
}
