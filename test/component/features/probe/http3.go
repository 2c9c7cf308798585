package probe

import (
	"context"
	"fmt"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"aether.io/aether/test/component/features/example"
)

// sendHTTP3 sends a request over a new QUIC connection.
func (p *Prober) sendHTTP3(ctx context.Context, r *example.Request, id string) Response {
	config := p.config(r)
	config.NextProtos = []string{http3.NextProtoH3}
	conn, err := quic.DialAddr(ctx, fmt.Sprintf("127.0.0.1:%d", r.Port+p.Offset), config, &quic.Config{HandshakeIdleTimeout: requestTimeout})
	if err != nil {
		return Response{Fails: example.FailsHandshake, Why: err.Error()}
	}
	defer func() { _ = conn.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "") }()
	var a Response
	if names := conn.ConnectionState().TLS.PeerCertificates[0].DNSNames; len(names) > 0 {
		a.Certificate = names[0]
	}
	transport := &http3.Transport{DisableCompression: true}
	if err := a.roundTrip(ctx, transport.NewClientConn(conn), r, id); err != nil {
		a.Fails, a.Why = example.FailsRequest, err.Error()
	}
	return a
}
