package reconcile

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/process/logkey"
)

// Bounds of the delay between searches for one pod's network namespace.
const (
	minSearchDelay = time.Second
	maxSearchDelay = 30 * time.Second
)

// search looks for the network namespaces of pods that started without the CNI plugin's notice.
type search struct {
	ips  map[string][]netip.Addr // by UID
	done chan struct{}           // closed once the fields below are set

	matches map[string]netns.Match
	err     error
}

// findSandboxes takes the result of a finished search, and starts the next if one is due. It returns
// when that will be.
func (r *Reconciler) findSandboxes(ctx context.Context, now time.Time) time.Time {
	if !r.isOwner() {
		r.search = nil
		return time.Time{}
	}
	if r.search != nil {
		select {
		case <-r.search.done:
			r.adopt(ctx, r.search, now)
			r.search = nil
		default:
			return time.Time{}
		}
	}
	var next deadline
	due := false
	for _, p := range r.pods {
		if r.isMissing(p) {
			due = due || !now.Before(p.searchAt)
			next.add(p.searchAt)
		}
	}
	if !due {
		return next.at
	}
	s := &search{ips: map[string][]netip.Addr{}, done: make(chan struct{})}
	for uid, p := range r.pods { // all pods, so that a namespace with the addresses of two is detected
		if p.worker != nil {
			s.ips[uid] = p.sandbox.IPs
		} else if !p.hasStaleIPs() {
			s.ips[uid] = p.ips
		}
	}
	r.search = s
	r.tasks.Go(func() {
		s.matches, s.err = netns.Find(r.c.NetnsDir, s.ips)
		close(s.done)
		r.c.Wake.Send()
	})
	return time.Time{}
}

// isMissing reports whether a pod is running and belongs in the mesh, but has no known sandbox.
func (r *Reconciler) isMissing(p *pod) bool {
	return p.worker == nil && r.membership(p) == lifecycle.Member && len(p.ips) > 0 && !p.hasStaleIPs() && !r.workloads[p.uid].GetTerminating()
}

// hasStaleIPs reports whether the pod's status may describe a deleted sandbox. A container that started
// after the deletion belongs to a newer sandbox, and so do the addresses in the same status.
func (p *pod) hasStaleIPs() bool {
	if p.StaleSince > 0 && p.started > p.StaleSince {
		return false
	}
	return slices.ContainsFunc(p.ips, func(ip netip.Addr) bool { return slices.Contains(p.StaleIPs, ip) })
}

func (r *Reconciler) adopt(ctx context.Context, s *search, now time.Time) {
	owned := map[netns.Namespace]bool{}
	for _, p := range r.pods {
		owned[p.sandbox.NetNS] = true
	}
	for uid, ips := range s.ips {
		p := r.pods[uid]
		if p == nil || !r.isMissing(p) || !slices.Equal(ips, p.ips) {
			continue
		}
		match := s.matches[uid]
		switch {
		case s.err != nil:
			match.Err = s.err
		case match.Err == nil && owned[match.Namespace]: // the plugin announced it during the search
			match.Err = netns.ErrAmbiguous
		}
		if match.Err == nil {
			r.attach(ctx, sandbox.Sandbox{
				ID: sandbox.DiscoveredID(match.Namespace.Path), NetNS: match.Namespace, IPs: ips, Phase: sandbox.Joining,
				Pod: sandbox.Pod{Namespace: p.Namespace, Name: p.Name, UID: uid}, EnrolledWhileRunning: true,
			}, lifecycle.Discovered(now), now)
			p.searches.Reset()
			continue
		}
		if p.searchError == "" {
			r.c.Log.Warn("cannot find a pod's network namespace; retrying", logkey.Namespace, p.Namespace, logkey.Pod, p.Name, logkey.Error, match.Err)
		}
		p.searchError, p.searchAt = match.Err.Error(), now.Add(p.searches.Next())
	}
}
