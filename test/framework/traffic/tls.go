package traffic

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
)

// WithTLS returns a dialer whose connections verify a server name.
func WithTLS(dial Dial, roots *x509.CertPool, name string) Dial {
	return func(ctx context.Context, protocol, address string) (net.Conn, error) {
		conn, err := dial(ctx, protocol, address)
		if err != nil {
			return nil, err
		}
		return tls.Client(conn, &tls.Config{RootCAs: roots, ServerName: name}), nil
	}
}
