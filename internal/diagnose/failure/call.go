package failure

import (
	"cmp"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/outcome"
)

// Call is a request or a TCP connection that failed or got an error status. Names have the form namespace/name.
type Call struct {
	Gateway, Client  string
	RouteKind, Route string
	// A call has a Service, a Host outside the cluster, or neither. Port belongs to them.
	Service, Host string
	Port          uint16
	TCP           bool

	Endpoint outcome.Endpoint
	Result   outcome.Result
	History  History
}

// History tells how the other recent requests to a call's endpoint ended.
type History int

// These are the values of History.
const (
	HistoryUnknown History = iota
	SomeSucceed
	NoneSucceed
)

// NeedsRoute reports whether the explanation depends on Objects.RouteProblems.
func (c Call) NeedsRoute() bool {
	serverError := c.Result.Status >= 500 || c.Result.GRPCStatus == "UNAVAILABLE"
	return c.Route != "" && serverError && c.Result.Caller.Mentions("direct_response", "cluster_not_found")
}

// NeedsBackend reports whether the explanation can depend on Objects.Backend.
func (c Call) NeedsBackend() bool {
	return c.Service != "" && !c.Result.Denied && (!c.Result.Forwarded() || c.Result.Status == 400)
}

// Objects holds what is known about the route and the Service of a call.
type Objects struct {
	Backend Backend
	// RouteProblems has the messages of the route's unhealthy conditions.
	RouteProblems []string
	// RouteUnread is the reason why the route's status is unknown.
	RouteUnread string
}

// inquiry joins a call with its objects.
type inquiry struct {
	Call
	Objects
	// reason comes from the Envoy that is closest to the failure.
	reason outcome.Reason
	// pod is nil if the endpoint is not a known pod.
	pod *corev1.Pod
}

// Explain names the cause of a failure. The cause is Unknown if the evidence fits no other.
func Explain(c Call, o Objects) Explanation {
	q := inquiry{Call: c, Objects: o, reason: cmp.Or(c.Result.Destination, c.Result.Caller)}
	namespace, name, _ := strings.Cut(c.Endpoint.Pod, "/")
	for _, p := range o.Backend.Pods {
		if p.Name == name && p.Namespace == namespace {
			q.pod = p
		}
	}
	for _, step := range []func() Explanation{q.byClient, q.byFirewall, q.byPolicy, q.byProcessor, q.byRoute, q.byBackend} {
		if e := step(); e.Cause != "" {
			return e
		}
	}
	switch {
	case q.reason == outcome.Reason{}:
		return Unrecorded()
	case q.Result.Destination != outcome.Reason{}:
		return certain(Unknown, "the mesh could not get a response from %s (%s)", q.subject(), q.evidence()).withFix("see the access log on the pod's node")
	case q.reason.Flags == "" && q.Result.Status >= 400:
		return certain(ProxyResponse, "the proxy itself answered %s (%s)", q.status(), q.evidence()).withFix("see the route's policies: %s", q.traceCommand())
	}
	return certain(Unknown, "Envoy reports %s", q.evidence()).withFix("see the access log")
}

// Unrecorded explains failures for which there is no evidence.
func Unrecorded() Explanation {
	return certain(Unknown, "no reason was recorded").
		withFix("see the access log; proxies and agents before version 0.4, and those at their limit on series, record no reasons")
}

// Refused explains the connections that a strict pod refuses to a caller without an identity.
func Refused(address, destination string, port uint16) Explanation {
	return certain(PlaintextRefused, "%s accepts only mutual TLS on port %d, and refuses plaintext from %s", destination, port, address).
		withFix("add the caller to the mesh, or list the port in plaintextPorts of an AccessPolicy; to find a calling pod: kubectl get pods -A --field-selector status.podIP=%s", address)
}

// Denied explains the calls that an AccessPolicy refuses.
func Denied(caller, destination string) Explanation {
	return certain(AccessDenied, "the AccessPolicies of %s deny the call from %s", destination, caller).
		withFix("allow the call in an AccessPolicy; aetherctl trace names the policy and the rule")
}

// subject names the destination as exactly as it is known.
func (q inquiry) subject() string {
	_, pod, _ := strings.Cut(q.Endpoint.Pod, "/")
	switch {
	case pod != "":
		return "pod " + pod
	case q.Host != "":
		return q.Host
	case q.Endpoint.Address != "":
		return "endpoint " + q.Endpoint.Address
	case q.Service != "":
		return "Service " + q.Service
	}
	return "the backend"
}

func (q inquiry) caller() string { return cmp.Or(q.Client, "Gateway "+q.Gateway) }

func (q inquiry) status() string {
	if q.Result.GRPCStatus != "" && q.Result.Status == 200 {
		return "gRPC status " + q.Result.GRPCStatus
	}
	return fmt.Sprint(q.Result.Status)
}

func (q inquiry) evidence() string {
	return abridge.Text(strings.TrimSpace(q.reason.Flags+" "+q.reason.Details), maxQuoted)
}

func (q inquiry) traceCommand() string {
	if q.Gateway == "" {
		return "aetherctl trace --from CALLER URL"
	}
	return "aetherctl trace URL"
}

func (q inquiry) logFix() string {
	namespace, name, known := strings.Cut(q.Endpoint.Pod, "/")
	if !known {
		return "see the application's log"
	}
	return "see its log: kubectl logs -n " + namespace + " " + name
}

// byClient and the other steps return the zero value if the cause lies elsewhere.
func (q inquiry) byClient() Explanation {
	switch r := q.reason; {
	case r.Has("DPE", "IH"):
		return certain(InvalidRequest, "the client sent an invalid request (%s)", r.Details).withFix("check the client's protocol, such as https:// on a port for plain HTTP")
	case !r.Has("DC", "DR") && !r.Mentions("downstream_remote_disconnect"):
		return Explanation{}
	case q.Result.Status != 0:
		return certain(ClientClosed, "the client left before the end of the response").withFix("this is normal for a stream or a canceled download; otherwise raise the client's timeout")
	}
	e := certain(NoResponse, "the client left before %s answered", q.subject()).withFix("check why the backend is slow or unreachable, or raise the client's timeout")
	if names := q.isolatingPolicies(); q.History != SomeSucceed && len(names) > 0 && !q.Result.Connected {
		return q.blocked(e.Message, names)
	}
	return e
}

func (q inquiry) byPolicy() Explanation {
	switch r := q.reason; {
	case q.Result.Denied && q.Host != "":
		return certain(EgressDenied, "no EgressPolicy allows %s to reach port %d of %s", q.caller(), q.Port, q.Host).withFix("add the host and port to an EgressPolicy of the caller")
	case q.Result.Denied:
		return Denied(q.caller(), q.subject())
	case r.Mentions("ext_authz_error") && q.Result.Destination == r:
		return certain(MeshUnavailable, "the mesh agent on the node of %s cannot check the request", q.subject()).withFix("run aetherctl check")
	case r.Has("RL"):
		return certain(RateLimited, "the request exceeds a rate limit").withFix("send fewer requests, or raise the limit in the TrafficPolicy or the Ingress")
	case r.Mentions("ext_authz_error"), r.Has("UAEX") && q.Result.Status >= 500:
		return certain(AuthUnavailable, "the route's authentication could not check the request").withFix("check the AuthPolicy's status, and the service or issuer that it names")
	case r.Has("UAEX"), r.Mentions("jwt_authn_access_denied"):
		return certain(AuthDenied, "the route's authentication answered %s", q.status()).withFix("send valid credentials; see the route's policies: %s", q.traceCommand())
	case r.Has("UO") && (q.TCP || r.Mentions("overflow")): // Envoy also sets the flag when it skips the retry of another failure
		return certain(LimitReached, "the limit on connections or waiting requests to %s is reached", cmp.Or(q.Service, q.subject())).
			withFix("raise the circuitBreaker limits in the TrafficPolicy, or add replicas so that requests end sooner")
	case r.Has("OM"):
		return certain(ProxyOverloaded, "Envoy is close to its memory limit, and rejects requests").withFix("raise its memory limit, or add proxies")
	}
	return Explanation{}
}

func (q inquiry) byRoute() Explanation {
	route := q.RouteKind + " " + q.Route
	notFound := q.Result.Status == 404 || q.Result.GRPCStatus == "UNIMPLEMENTED"
	unrouted := q.Route == "" && q.Service == "" && q.Host == ""
	switch {
	case unrouted && notFound && q.Gateway != "":
		return certain(NoRoute, "no route of Gateway %s matches the request", q.Gateway).withFix("see why the nearest routes do not match: %s", q.traceCommand())
	case unrouted && notFound:
		return certain(NoRoute, "the called Service has routes, but none matches the request").withFix("add a rule without matches, or see the rules: %s", q.traceCommand())
	case unrouted && q.Result.Status == 421:
		return certain(NoRoute, "the request's host belongs to another listener than its TLS server name").withFix("send the host as the server name; browsers do that on a second attempt")
	case !q.NeedsRoute():
		return Explanation{}
	case len(q.RouteProblems) > 0:
		e := certain(InvalidRoute, "%s answers %s%s", route, q.status(), quoted(q.RouteProblems[0]))
		e.Guess = len(q.RouteProblems) > 1
		return e.withFix("correct the route; aetherctl analyze has the details")
	}
	e := certain(ProxyResponse, "%s answers %s without calling a backend", route, q.status()).
		withFix("unless that is intended, look for an invalid policy, or a rule without usable backends: %s", q.traceCommand())
	if q.RouteUnread != "" {
		e.Unread = []string{"cannot read the route's status: " + q.RouteUnread}
	}
	return e
}

// byBackend trusts the details before the flags, because the flags of an earlier attempt can remain set.
func (q inquiry) byBackend() Explanation {
	var e Explanation
	switch r := q.reason; {
	case q.Result.Forwarded():
		return q.answered()
	case r.Has("DF"), r.Mentions("dns_resolution_failure"):
		return certain(NameNotResolved, "the name %s does not resolve", q.subject()).withFix("check the name and the cluster's DNS")
	case r.Has("UH", "NC") && q.Service != "" && q.Result.Destination != r:
		return q.noEndpoint()
	case r.Mentions("response_timeout", "per_try_timeout", "idle_timeout", "max_duration_timeout", "max_stream_duration"):
		return q.timedOut()
	case r.Mentions("connection_failure", "connection_timeout"), q.TCP && r.Has("UF", "URX"):
		e = q.notConnected()
	case r.Has("UC", "UR", "UPE"):
		e = q.broken()
	default:
		return Explanation{}
	}
	return q.Backend.noting(e, object.Service, object.Pod)
}

func (q inquiry) noEndpoint() Explanation {
	b := q.Backend
	if e, found := b.Unavailable(q.Port); found {
		return e
	}
	e := certain(NoEndpoints, "Envoy had no ready endpoint for port %d of Service %s", q.Port, q.Service)
	switch s := b.Service; {
	case s == nil:
	case s.Spec.Type == corev1.ServiceTypeExternalName:
		return guess(NameNotResolved, "the externalName %s of Service %s has no usable address", s.Spec.ExternalName, q.Service).withFix("check the name and the cluster's DNS")
	case q.Gateway == "" && s.Spec.InternalTrafficPolicy != nil && *s.Spec.InternalTrafficPolicy == corev1.ServiceInternalTrafficPolicyLocal:
		return e.withFix("run a pod on the caller's node, or remove internalTrafficPolicy: Local")
	}
	return b.noting(e.withFix("check that its pods stay ready and pass any health check of a TrafficPolicy"), object.Service, object.EndpointSlice, object.Pod)
}

func (q inquiry) timedOut() Explanation {
	switch {
	case q.reason.Mentions("idle_timeout"):
		return certain(Timeout, "neither the client nor %s sent data within the idle timeout", q.subject()).withFix("raise the idle timeout, or %s", q.logFix())
	case !q.Result.Connected && q.Endpoint.Address != "":
		return q.unreachable("did not accept a connection within the route's timeout")
	}
	return certain(Timeout, "%s did not finish its response within the route's timeout", q.subject()).withFix("raise the timeout, or %s", q.logFix())
}

func (q inquiry) answered() Explanation {
	const message = "the application in %s answered %s"
	switch status := q.Result.Status; {
	case status == 400 && q.History != SomeSucceed && q.tlsHint() != "":
		return q.expectsTLS("answered 400")
	case status == 404:
		return certain(ApplicationNotFound, message, q.subject(), q.status()).
			withFix("check that it serves this host and path; a route forwards the whole path unless it has a rewrite")
	case status == 400 && q.History != SomeSucceed && !q.Result.TLS:
		return certain(ApplicationRejected, message, q.subject(), q.status()).withFix("if it does so for every request, it may expect TLS; %s", q.logFix())
	case status >= 400 && status < 500:
		return certain(ApplicationRejected, message, q.subject(), q.status()).withFix("%s", q.logFix())
	case status < 400 && cmp.Or(q.Result.GRPCStatus, "OK") == "OK":
		return Explanation{}
	}
	e := certain(ApplicationError, message, q.subject(), q.status()).withFix("%s", q.logFix())
	// The Envoy of an agent before version 0.4 gives no reason for its own 503, which a Gateway retries.
	e.Guess = q.Gateway != "" && q.Endpoint.Meshed && q.reason.Has("URX") && (q.Result.Status == 503 || q.Result.GRPCStatus == "UNAVAILABLE")
	return e
}
