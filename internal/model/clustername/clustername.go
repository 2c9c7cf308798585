// Package clustername formats and parses the names of the Envoy clusters for Service ports. The names appear in metrics
// and access logs, and the controller's routes refer to the agents' clusters by them, so they must not change.
package clustername

import (
	"strconv"
	"strings"
)

// Name is [tcp/]<namespace>/<service>/<port>[/tcp|/tls|/udp][/h2][/unverified][/lookup][/retry][@<gateway>][~<policies>][+<options>].
type Name struct {
	// MeshTCP marks the name under which a TCP cluster of the mesh reports statistics. The cluster itself is named
	// after an address.
	MeshTCP bool

	Namespace, Service string
	Port               uint32
	Transport          Transport

	HTTP2      bool   // HTTP/2, although the port does not select it
	Unverified bool   // TLS that accepts any certificate
	Lookup     bool   // for requests that the proxy originates
	Retry      bool   // for routes with their own retry backoff
	Gateway    string // namespace/name, or empty if Gateways share the cluster
	Policies   string // namespace/name of each policy with cluster settings, joined by PolicySeparator
	Suffix     Suffix
}

// Transport is the part of a name that tells what a Gateway sends to the cluster.
type Transport string

// The transports.
const (
	HTTP Transport = ""
	TCP  Transport = "/tcp"
	TLS  Transport = "/tls"
	UDP  Transport = "/udp"
)

// PolicySeparator precedes each policy in a name.
const PolicySeparator = "~"

const (
	meshTCP          = "tcp/"
	http2            = "/h2"
	unverified       = "/unverified"
	lookup           = "/lookup"
	retry            = "/retry"
	gatewaySeparator = "@"
)

// String returns the name of the Envoy cluster.
func (n Name) String() string {
	return when(n.MeshTCP, meshTCP) + n.Namespace + "/" + n.Service + "/" + strconv.FormatUint(uint64(n.Port), 10) + string(n.Transport) +
		when(n.HTTP2, http2) + when(n.Unverified, unverified) + when(n.Lookup, lookup) + when(n.Retry, retry) +
		when(n.Gateway != "", gatewaySeparator) + n.Gateway + when(n.Policies != "", PolicySeparator) + n.Policies + string(n.Suffix)
}

func when(set bool, part string) string {
	if set {
		return part
	}
	return ""
}

// Parse is the inverse of [Name.String]. It returns the zero Name and false for the name of any other cluster.
func Parse(text string) (Name, bool) {
	plain := WithoutOptions(text)
	n := Name{Suffix: Suffix(text[len(plain):])}
	text, n.Policies, _ = strings.Cut(plain, PolicySeparator)
	text, n.Gateway, _ = strings.Cut(text, gatewaySeparator)
	text, n.Retry = strings.CutSuffix(text, retry)
	text, n.Lookup = strings.CutSuffix(text, lookup)
	text, n.Unverified = strings.CutSuffix(text, unverified)
	text, n.HTTP2 = strings.CutSuffix(text, http2)
	for _, t := range []Transport{TCP, TLS, UDP} {
		if strings.HasSuffix(text, string(t)) {
			n.Transport = t
		}
	}
	text = strings.TrimSuffix(text, string(n.Transport))
	if strings.Count(text, "/") == 3 { // with fewer parts, "tcp" is a namespace
		text, n.MeshTCP = strings.CutPrefix(text, meshTCP)
	}
	if strings.Count(text, "/") != 2 {
		return Name{}, false
	}
	n.Namespace, text, _ = strings.Cut(text, "/")
	n.Service, text, _ = strings.Cut(text, "/")
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return Name{}, false
	}
	n.Port = uint32(port)
	return n, true
}
