package expansion

import (
	"time"

	"aether.io/aether/internal/model/clustername"
)

// Upstream holds the settings for a rule's backends that no policy has. Rules may share the values that it points to.
type Upstream struct {
	HTTP1          HTTP1Use
	ConnectTimeout time.Duration // 0 selects the Gateway's
	TLS            *SecretTLS    // for the backends without a BackendTLSPolicy
	Mirror         *Mirror
}

// HTTP1Use selects the requests that use HTTP/1.1 although the appProtocol of their backend is HTTP/2.
type HTTP1Use uint8

// The values of HTTP1Use.
const (
	HTTP1Never HTTP1Use = iota
	HTTP1ForUpgrades
	HTTP1UnlessGRPC
	HTTP1Always
)

// SecretTLS is TLS to backends with a Secret in the namespace of the rule's owner.
type SecretTLS struct {
	clustername.SecretTLS
	Invalid string // why the settings are unusable, if they are
	Field   string
}

// Mirror is the destination for a copy of each request.
type Mirror struct {
	Backend         // only its Port and Field are set if the destination is no Service
	Hostname string // the host of the URL, in lower case
	TLS      bool   // without verification, unless the Service has a BackendTLSPolicy
	Host     string // the header
}
