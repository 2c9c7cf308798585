package hcm

import (
	"cmp"
	"time"

	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	"google.golang.org/protobuf/types/known/durationpb"
)

// DefaultClientAge is the age at which Envoy drains an application's HTTP connection.
const DefaultClientAge = 3 * time.Minute

// limitClientAge makes clients reconnect, and so resolve names again. Their connections end in Envoy, and
// would otherwise outlive the address of a deleted Service. Open streams continue, and an HTTP/1
// connection closes only after a response that announces it, so no request is lost.
func (p Pod) limitClientAge(m *hcmv3.HttpConnectionManager) {
	m.CommonHttpProtocolOptions.MaxConnectionDuration = durationpb.New(cmp.Or(p.ClientAge, DefaultClientAge))
	m.Http1SafeMaxConnectionDuration = true
}
