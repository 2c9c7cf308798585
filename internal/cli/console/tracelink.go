package console

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

func traceLink(in trace.Input, gateway string) string {
	return link("trace", "url", in.URL, "method", in.Method, "headers", strings.Join(in.Headers, "\n"), "gateway", gateway)
}

// callTraceLink returns the link to the trace of a meshed pod's call, or "" if the flow lacks one of its ends.
func callTraceLink(f inspect.Flow, method, path string) string {
	scheme, host := "http", f.Host
	if service, valid := key.ParseName(f.Service); valid {
		host = service.Name + "." + service.Namespace
	}
	switch {
	case f.Client == "" || host == "":
		return ""
	case f.TCP && f.Host != "" && f.Port == 443:
		scheme = "https"
	case f.TCP:
		scheme = "tcp"
	}
	return link("trace", "url", scheme+"://"+net.JoinHostPort(host, fmt.Sprint(f.Port))+path, "method", method, "from", "serviceaccount/"+f.Client)
}

// requestTraceLink returns the link to the trace of a request, or "". o may be nil.
//
// Proxies do not record the listener of a request. The link uses the one that fits the request's host, port and route
// best, and prefers HTTPS.
func (o *objectIndex) requestTraceLink(r inspect.Request) string {
	if r.Client != "" || o == nil {
		return callTraceLink(r.Flow, r.Method, r.Path)
	}
	name, _ := key.ParseName(r.Gateway)
	listeners := slice.Filter(o.gateways()[name.Object(object.Gateway)], func(l trace.ListenerInfo) bool { return !l.Layer4() })
	if len(listeners) == 0 || r.Authority == "" {
		return ""
	}
	at := url.URL{Host: strings.ToLower(r.Authority)}
	route, _ := object.ParseKey(r.RouteKind + "/" + r.Route)
	for _, fits := range []func(trace.ListenerInfo) bool{
		func(l trace.ListenerInfo) bool {
			return at.Port() == fmt.Sprint(l.Table.Port.Port+o.Translation.Config.PortOffset)
		},
		func(l trace.ListenerInfo) bool { return hostname.Covers(l.Host, at.Hostname()) },
		func(l trace.ListenerInfo) bool { return slices.Contains(l.Routes, route) },
		func(l trace.ListenerInfo) bool { return l.Secure },
	} {
		if fitting := slice.Filter(listeners, fits); len(fitting) > 0 {
			listeners = fitting
		}
	}
	origin := strings.ToLower(string(listeners[0].Protocol)) + "://" + net.JoinHostPort(at.Hostname(), fmt.Sprint(listeners[0].Table.Port.Port))
	return traceLink(trace.Input{URL: origin + cmp.Or(r.Path, "/"), Method: r.Method}, r.Gateway)
}
