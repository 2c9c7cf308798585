package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/inspect"
)

const (
	// errorShare is the share of failed calls from which a problem is an error instead of a warning.
	errorShare = 0.05
	// minClientFailures keeps a single login on a quiet route from being a problem. It does not apply to a backend that
	// hangs, whose clients can send only a few requests.
	minClientFailures = 3
	// failureRetention is how long a problem stays after its traffic has stopped.
	failureRetention = time.Minute
)

// rowID identifies a row of a top.Report.
type rowID struct {
	inspect.Flow
	denial bool
}

// failing is the problem of a row.
type failing struct {
	Problem
	row     rowID
	backend string    // the Service in which the cause lies, if any
	seen    time.Time // the time of the last report that had the row
	stopped bool      // the present report lacks the row
}

// findFailing returns the problems of a report, and the recent ones of rows that it lacks. Their order does not depend
// on the rates.
func findFailing(r top.Report, earlier []failing, now time.Time) (list []failing) {
	present := map[rowID]bool{}
	add := func(f failing) {
		present[f.row] = true
		if f.Cause != "" {
			f.seen = now
			list = append(list, f)
		}
	}
	for _, row := range slices.Concat(r.Routes, r.Services) {
		add(failingRequests(row))
	}
	for _, row := range r.TCP {
		add(failingConnections(row))
	}
	for _, row := range r.Denials {
		if row.Cause != nil {
			add(newFailing(rowID{row.Flow, true}, top.Cause{Explanation: *row.Cause}, rate(row.PerSecond)+"/s denied"))
		}
	}
	for _, f := range earlier {
		hasCall := f.row.denial && f.row.Address == "" // Only the row of the call can show a recovery.
		if present[f.row] || hasCall || now.Sub(f.seen) > failureRetention {
			continue
		}
		if !f.stopped {
			f.stopped = true
			f.Traffic += ", until " + f.seen.Local().Format(time.TimeOnly)
		}
		list = append(list, f)
	}
	slices.SortFunc(list, func(a, b failing) int {
		x, y := a.row, b.row
		return cmp.Or(cmp.Compare(a.Object, b.Object), cmp.Compare(x.Gateway, y.Gateway), cmp.Compare(x.Client, y.Client),
			cmp.Compare(x.Address, y.Address), cmp.Compare(x.Port, y.Port))
	})
	return list
}

// mayBeIntended reports whether only the operator can tell if a cause is a mistake.
func mayBeIntended(c failure.Cause) bool {
	return c == failure.NoRoute || c == failure.RateLimited || c == failure.FirewallDenied
}

// isClientFault reports whether a cause is part of the normal operation of a healthy route.
func isClientFault(c failure.Cause) bool { return c.ByClient() && !mayBeIntended(c) }

func isDenial(c failure.Cause) bool {
	return c == failure.AccessDenied || c == failure.EgressDenied || c == failure.PlaintextRefused
}

// failingRequests returns a value without a cause if the row has no problem.
func failingRequests(row top.RequestRow) failing {
	id, faults := rowID{Flow: row.Flow}, row.Failures
	for _, c := range row.Causes {
		if isClientFault(c.Cause) {
			faults -= min(faults, c.Count)
		}
	}
	describe := func(c top.Cause, count uint64, isWarning bool) failing {
		amount := rate(row.RequestsPerSecond) + " req/s"
		if c.Cause != failure.NoRoute { // The row of such requests has no others.
			amount = percent(float64(count)/float64(row.Requests)) + " of " + amount
		}
		f := newFailing(id, c, amount)
		f.Warning = isWarning
		return f
	}
	if i := slices.IndexFunc(row.Causes, func(c top.Cause) bool { return !isClientFault(c.Cause) }); i >= 0 {
		c := row.Causes[i]
		return describe(c, faults, mayBeIntended(c.Cause) || float64(faults) < errorShare*float64(row.Requests))
	}
	if len(row.Causes) > 0 && 2*row.Failures > row.Requests && (row.Failures >= minClientFailures || row.Causes[0].Cause == failure.NoResponse) {
		return describe(row.Causes[0], row.Failures, true)
	}
	if i := slices.IndexFunc(row.ClientErrors, func(c top.Cause) bool { return c.Cause == failure.BackendExpectsTLS }); i >= 0 {
		f := describe(row.ClientErrors[i], row.ClientErrors[i].Count, true)
		f.Requests = link("requests", "of", f.Object, "status", "400")
		return f
	}
	return failing{row: id}
}

// failingConnections is like failingRequests.
func failingConnections(row top.ConnectionRow) failing {
	id, all := rowID{Flow: row.Flow}, row.OpenedPerSecond+row.FailedPerSecond
	if len(row.Causes) == 0 || row.FailedPerSecond == 0 {
		return failing{row: id}
	}
	f := newFailing(id, row.Causes[0], fmt.Sprintf("%s of %s conn/s", percent(row.FailedPerSecond/all), rate(all)))
	f.Warning = row.FailedPerSecond < errorShare*all
	return f
}

func newFailing(row rowID, c top.Cause, amount string) failing {
	f := failing{Problem: explained(c.Explanation), row: row, backend: cmp.Or(row.Service, c.Service)}
	f.Traffic = amount + " from " + callerOf(row.Flow)
	if row.Port != 0 {
		f.Traffic += fmt.Sprint(" to port ", row.Port)
	}
	switch {
	case row.Route != "":
		f.Object = row.RouteKind + "/" + row.Route
	case row.Service != "":
		f.Object = string(object.Service) + "/" + row.Service
	case row.Host != "":
		f.Object = row.Host
	case row.Peer != "":
		f.Object = string(accountParty) + "/" + row.Peer
	case row.Gateway != "":
		f.Object = string(object.Gateway) + "/" + row.Gateway
		f.Traffic = amount + " without a route"
	}
	if !row.TCP && row.Host == "" && objectLink(f.Object) != "" {
		f.Requests = link("requests", "of", f.Object, "status", "failed")
	}
	if isDenial(c.Cause) {
		f.Trace = callTraceLink(row.Flow, "", "")
	}
	return f
}

func callerOf(f inspect.Flow) string {
	if f.Client == "" && f.Gateway != "" {
		return "Gateway " + f.Gateway
	}
	return cmp.Or(f.Address, f.Client, "the mesh")
}

// distinctProblems returns each failure once, although a route, a call and a denial may all count it. At a Gateway it
// prefers the route. In the mesh it prefers the call, which names the caller.
func distinctProblems(all []failing) (list []Problem) {
	type hop struct {
		from, to string
		cause    failure.Cause
	}
	routes, calls, denied := map[hop]bool{}, map[hop]bool{}, map[hop]bool{}
	denial := func(f failing) hop {
		namespace, _, _ := strings.Cut(cmp.Or(f.row.Service, f.row.Peer), "/") // a denial names no Service
		return hop{f.row.Client, cmp.Or(f.row.Host, namespace), f.Cause}
	}
	for _, f := range all {
		if own := (hop{f.row.Gateway, f.backend, f.Cause}); f.row.Route != "" {
			routes[own] = true
		} else if !f.row.denial {
			calls[own] = true
			denied[denial(f)] = true
		}
	}
	for _, f := range all {
		switch own := (hop{f.row.Gateway, f.backend, f.Cause}); {
		case f.row.denial && denied[denial(f)]:
		case f.row.Route != "" && f.row.Gateway == "" && calls[own]:
		case f.row.Service != "" && f.row.Gateway != "" && routes[own]:
		default:
			list = append(list, f.Problem)
		}
	}
	return list
}

// denialsAt returns the denials by the kind of a policy that concern the ServiceAccounts of its pods.
func (h *trafficHistory) denialsAt(policy object.Key, pods []Workload) (list []Problem) {
	for _, f := range h.failing {
		kind, account := object.AccessPolicy, f.row.Peer
		if f.row.Host != "" {
			kind, account = object.EgressPolicy, f.row.Client
		}
		if f.row.denial && kind == policy.Kind && slices.ContainsFunc(pods, func(w Workload) bool { return policy.Namespace+"/"+w.ServiceAccount == account }) {
			list = append(list, f.Problem)
		}
	}
	return list
}
