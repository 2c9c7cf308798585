package clustername

import (
	"strings"
	"time"
)

// Options holds the connection settings that a route selects without a policy.
type Options struct {
	HTTP1          bool          // HTTP/1.1, although the port selects HTTP/2
	TargetPort     bool          // the targetPort of an ExternalName Service replaces its port
	ClusterIP      bool          // the Service's cluster IP replaces its endpoints, if that bypasses no check
	LongPauses     bool          // the backend may stop reading for longer than the total keepalive time
	ConnectTimeout time.Duration // replaces the Gateway's, unless it is 0
	TLS            SecretTLS
}

// SecretTLS is TLS with the CA certificates and the client certificate of one Secret. Its strings must be DNS names.
type SecretTLS struct {
	Secret       string // in the Service's namespace; if it is empty, so are the other fields
	VerifiedName string // the name that the backend's certificate must have; empty accepts any certificate
	ServerName   string // the SNI; may be empty
}

// Suffix is the compact form of [Options], which ends the name of a cluster.
type Suffix string

const optionSeparator = "+"

// Suffix encodes the options. The result is empty for the zero value.
func (o Options) Suffix() Suffix {
	if o == (Options{}) {
		return ""
	}
	flag := func(name string, set bool) string { return when(set, optionSeparator+name) }
	text := func(name, value string) string { return flag(name+"="+value, value != "") }
	return Suffix(flag("h1", o.HTTP1) + flag("targetport", o.TargetPort) + flag("clusterip", o.ClusterIP) + flag("pauses", o.LongPauses) +
		text("connect", when(o.ConnectTimeout != 0, o.ConnectTimeout.String())) +
		text("secret", o.TLS.Secret) + text("verify", o.TLS.VerifiedName) + text("sni", o.TLS.ServerName))
}

// Options is the inverse of [Options.Suffix].
func (s Suffix) Options() (o Options) {
	for option := range strings.SplitSeq(string(s), optionSeparator) {
		switch name, value, _ := strings.Cut(option, "="); name {
		case "h1":
			o.HTTP1 = true
		case "targetport":
			o.TargetPort = true
		case "clusterip":
			o.ClusterIP = true
		case "pauses":
			o.LongPauses = true
		case "connect":
			o.ConnectTimeout, _ = time.ParseDuration(value) // Suffix has formatted it
		case "secret":
			o.TLS.Secret = value
		case "verify":
			o.TLS.VerifiedName = value
		case "sni":
			o.TLS.ServerName = value
		}
	}
	return o
}

// WithoutOptions removes the [Suffix] from the name of a cluster. Metrics and access logs use the result, so that
// a new timeout does not change their labels.
func WithoutOptions(name string) string {
	name, _, _ = strings.Cut(name, optionSeparator)
	return name
}
