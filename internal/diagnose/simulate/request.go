// Package simulate predicts how Envoy handles a request. It applies the connection manager's
// normalization, and evaluates encoded Envoy routes. It knows nothing about the Gateway API, and returns
// an error for a matcher or action that it does not know. test/component/reference and test/component/ingress
// compare its predictions with Envoy.
package simulate

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
)

// Header is one header line. Its name is in lower case.
type Header = route.Header

// Request is a well-formed HTTP request.
type Request struct {
	Client    netip.Addr // the address of the connection's peer
	Secure    bool
	Method    string
	Authority string // as in the Host header
	Path      string // starts with a slash
	Query     string // empty, or starts with a question mark
	Headers   []Header
	// Address is the value of [hcm.ClientAddressHeader], if Envoy sets it. [Receive] fills it in.
	Address string
}

// Received is a request as Envoy's router sees it.
type Received struct {
	Request
	// Removed maps the names of the client's headers that do not reach the router to the reason.
	Removed map[string]string
	// Rejected explains why Envoy responds with 400 before routing, or is empty.
	Rejected string
}

const fromCertificate = "only the proxy sets it, from the client's certificate"

// Receive applies the changes that a connection manager makes before routing.
func Receive(c hcm.Config, in Request) Received {
	out := Received{Request: in, Removed: map[string]string{}}
	out.Path, out.Headers = route.RequestPath(in.Path), nil
	for c.MergeSlashes && strings.Contains(out.Path, "//") {
		out.Path = strings.ReplaceAll(out.Path, "//", "/")
	}
	c.Untrusted = c.Proxies.Excludes(in.Client)
	for _, h := range in.Headers {
		switch why := c.Unmatchable(h.Name, h.Value, false); {
		case c.Underscores == hcm.RejectUnderscores && strings.Contains(h.Name, "_"):
			out.Rejected = "header " + h.Name + ": " + why
		case why != "":
			out.Removed[h.Name] = why
		case slices.ContainsFunc(c.CertificateHeaders, func(o hcm.CertificateHeader) bool { return o.Name == strings.ReplaceAll(h.Name, "_", "-") }):
			out.Removed[h.Name] = fromCertificate
		case slices.Contains(c.JoinedHeaders, h.Name):
			out.join(h)
		default:
			out.add(h)
		}
	}
	for _, h := range []Header{
		{Name: "x-forwarded-for", Value: in.Client.String()},
		{Name: "x-forwarded-host", Value: in.Authority},
		{Name: "x-forwarded-port", Value: strconv.FormatUint(uint64(c.Port), 10)},
		{Name: "x-forwarded-proto", Value: in.scheme()},
	} {
		distrust := c.Distrust()
		if c.Proxies.AddressOnly && h.Name != "x-forwarded-for" {
			distrust = "while GatewayParameters clients.trustedProxies.addressOnly is set"
		}
		if distrust != "" && len(out.Values(h.Name)) > 0 {
			out.Removed[h.Name] = "the proxy replaces it " + distrust
			out.Headers = slices.DeleteFunc(out.Headers, func(o Header) bool { return o.Name == h.Name })
		}
		if h.Name == "x-forwarded-for" || len(out.Values(h.Name)) == 0 {
			out.add(h)
		}
	}
	for i, h := range out.Headers {
		if h.Name == "x-forwarded-for" {
			out.Headers[i].Value = c.ForwardedFor(h.Value)
			out.Address = clientAddress(c, out.Headers[i].Value, in.Client)
		}
	}
	if c.Proxies.ReplaceHost {
		first := hcm.FirstHost(out.joined(hcm.ForwardedHost), in.Authority)
		out.Headers = slices.DeleteFunc(out.Headers, func(h Header) bool { return h.Name == hcm.ForwardedHost })
		out.add(Header{Name: hcm.ForwardedHost, Value: first})
	}
	return out
}

// clientAddress returns the entry of X-Forwarded-For before those of the trusted hops, or else the peer.
func clientAddress(c hcm.Config, forwardedFor string, peer netip.Addr) string {
	if !c.SetsClientAddress() {
		return ""
	}
	entries := strings.Split(forwardedFor, ",")
	if i := len(entries) - 1 - int(c.TrustedHops); i >= 0 {
		if address, err := netip.ParseAddr(strings.TrimSpace(entries[i])); err == nil {
			return address.String()
		}
	}
	return peer.String()
}

// add appends a header line. Envoy stores some well-known headers in a single slot, and joins their
// repeated values with commas.
func (r *Request) add(h Header) {
	switch h.Name {
	case "accept-encoding", "authorization", "cache-control", "content-type", "origin", "referer", "user-agent", "via", "x-forwarded-for":
		r.join(h)
	default:
		r.Headers = append(r.Headers, h)
	}
}

// join appends a value to the header's only line.
func (r *Request) join(h Header) {
	i := slices.IndexFunc(r.Headers, func(o Header) bool { return o.Name == h.Name })
	if i < 0 {
		r.Headers = append(r.Headers, h)
		return
	}
	r.Headers[i].Value += "," + h.Value
}

func (r Request) scheme() string {
	if r.Secure {
		return "https"
	}
	return "http"
}

// Values returns the values of a header or pseudo-header.
func (r Request) Values(name string) []string {
	switch name {
	case ":method":
		return []string{r.Method}
	case ":authority", "host":
		return []string{r.Authority}
	case hcm.ClientAddressHeader:
		return strings.Fields(r.Address)
	case ":path":
		return []string{r.Path + r.Query}
	}
	var list []string
	for _, h := range r.Headers {
		if h.Name == name {
			list = append(list, h.Value)
		}
	}
	return list
}

func (r Request) joined(name string) string { return strings.Join(r.Values(name), ",") }

// Parameter returns the first value of a query parameter, without decoding it.
func (r Request) Parameter(name string) (value string, present bool) {
	for part := range strings.SplitSeq(strings.TrimPrefix(r.Query, "?"), "&") {
		if key, value, _ := strings.Cut(part, "="); key == name {
			return value, true
		}
	}
	return "", false
}

// GRPCStatus returns the gRPC status that Envoy sends, with HTTP status 200, in place of a response of its
// own. It returns "" unless the request is a gRPC call.
func (r Request) GRPCStatus(status uint32) string {
	if !slices.ContainsFunc(r.Values("content-type"), func(t string) bool {
		return t == "application/grpc" || strings.HasPrefix(t, "application/grpc+")
	}) {
		return ""
	}
	switch status {
	case 400:
		return "INTERNAL"
	case 401:
		return "UNAUTHENTICATED"
	case 403:
		return "PERMISSION_DENIED"
	case 404:
		return "UNIMPLEMENTED"
	case 429, 502, 503, 504:
		return "UNAVAILABLE"
	}
	return "UNKNOWN"
}
