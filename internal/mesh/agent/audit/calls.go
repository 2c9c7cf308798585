package audit

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/calllog"
)

const (
	// maxStreams bounds each map of streams.
	maxStreams = 2048
	// streamSilence is the time without an entry after which a request has ended.
	streamSilence = hcm.OpenCallInterval + 4*hcm.CallLogWait
)

// streams tracks the requests to a pod that stay open.
type streams struct {
	counted map[time.Time]time.Time // the time of the latest entry, by the start of the request
	allowed map[oldStream]bool      // caches the costly checks of the streams that are older than the policies
}

type oldStream struct {
	subject observe.Subject
	path    string
}

func newStreams() streams {
	return streams{counted: map[time.Time]time.Time{}, allowed: map[oldStream]bool{}}
}

// count returns 1 for the first entry of a request. Beyond maxStreams, a request counts when it ends.
func (s streams) count(e calllog.Entry, now time.Time) uint64 {
	_, known := s.counted[e.Start]
	switch {
	case !e.Open:
		delete(s.counted, e.Start)
	case known || len(s.counted) < maxStreams:
		s.counted[e.Start] = now
	default:
		return 0
	}
	if known {
		return 0
	}
	return 1
}

func (s streams) expire(now time.Time) {
	maps.DeleteFunc(s.counted, func(_, last time.Time) bool { return now.Sub(last) > scanInterval })
}

// Record adds calls to the records of their pods. It ignores those that an enforced policy has denied.
func (a *Auditor) Record(entries []calllog.Entry) {
	now := time.Now()
	for _, e := range entries {
		a.mu.Lock()
		p := a.byIP[e.Destination]
		a.mu.Unlock()
		if p != nil && !e.Denied {
			p.addCall(e, now)
		}
	}
}

func (p *auditedPod) addCall(e calllog.Entry, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	current := !p.since.IsZero() && !e.Start.Before(p.since)
	denied := e.Audit == hcm.Denied
	switch {
	case p.target.Policies.Audit == nil:
		return
	case e.Method == "":
		p.addConnection(e.Call, 1, now)
		return
	case !denied && (current || !e.Open):
		return
	}
	calls := findingOf(e)
	calls.Confirmed = current
	calls.Old = !denied
	if e.Open && !current {
		allowed := p.checkOld(calls, now)
		if allowed {
			return
		}
	}
	calls.Count = p.streams.count(e, now)
	f := p.add(calls, now)
	if e.Open {
		f.openUntil = now.Add(streamSilence)
	}
}

// findingOf copies the path, which shares its memory with the query.
func findingOf(e calllog.Entry) observe.Finding {
	flow, pattern := observe.Classify(e.Call, e.GRPC, false)
	f := observe.Finding{Subject: observe.Subject{Flow: flow, Path: mesh.PathPattern(strings.Clone(string(pattern))), Rule: e.AuditRule}, Open: e.Open}
	switch {
	case pattern == "":
	case len(e.Path) > maxPathBytes:
		f.More = true
	default:
		f.Paths = []string{strings.Clone(e.Path)}
	}
	return f
}

// checkOld reports whether a stream needs no finding, although Envoy has not checked it against the current policies.
func (p *auditedPod) checkOld(f observe.Finding, now time.Time) bool {
	k := oldStream{f.Subject, strings.Join(f.Paths, "")}
	if allowed, known := p.streams.allowed[k]; known {
		return allowed
	}
	if len(p.streams.allowed) == maxStreams {
		p.gap(fmt.Sprintf("overflow: more than %d different streams are older than the policies; restart the pod", maxStreams), now)
		return true
	}
	p.streams.allowed[k] = f.Check(*p.target.Policies).Effect == ""
	return p.streams.allowed[k]
}

// addConnection records inbound TCP connections. A count of 0 stands for some that are open. The caller holds mu.
func (p *auditedPod) addConnection(c mesh.Call, count uint64, now time.Time) {
	enforced, _ := p.target.Policies.Rules.Decide(c)
	audited, _ := p.target.Policies.Audit.Decide(c)
	if audited || !enforced {
		return
	}
	flow, _ := observe.Classify(c, false, false)
	f := p.add(observe.Finding{Subject: observe.Subject{Flow: flow}, Count: count}, now)
	if count == 0 {
		f.openUntil = now
	}
}
