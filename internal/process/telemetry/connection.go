package telemetry

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
)

// retryConfig converts to the RetryConfig type of each of the three exporters.
type retryConfig struct {
	Enabled         bool
	InitialInterval time.Duration
	MaxInterval     time.Duration
	MaxElapsedTime  time.Duration
}

// retry returns the retry policy within a single export.
func (t *Telemetry) retry() retryConfig {
	return retryConfig{Enabled: true, InitialInterval: t.c.Timeout / 10, MaxInterval: t.c.Timeout / 2, MaxElapsedTime: t.c.Timeout}
}

const (
	connectTimeout = 5 * time.Second
	maxBackoff     = 10 * time.Second
	// Without keepalive, detecting a dead peer takes about 15 minutes. With it, the kernel closes a
	// connection whose data is unacknowledged for keepaliveTimeout. Pings are infrequent because gRPC
	// servers disconnect clients that ping more often.
	keepaliveTime    = 5 * time.Minute
	keepaliveTimeout = 20 * time.Second
)

var errNoCA = errors.New("the collector's CA certificates are not available yet")

// CASource returns the CA certificates that verify the collector, or an error if they are
// unavailable. It is called for each handshake and must be safe for concurrent use.
type CASource func() (*x509.CertPool, error)

// deferredCA holds a source of CA certificates that is set after construction.
type deferredCA struct{ source atomic.Pointer[CASource] }

// SetCASource sets the source of the collector's CA certificates. If Config.CustomCA is set, nothing is
// exported until it is called.
func (t *Telemetry) SetCASource(a CASource) { t.ca.source.Store(&a) }

func (t *deferredCA) pool() (*x509.CertPool, error) {
	source := t.source.Load()
	if source == nil {
		return nil, errNoCA
	}
	return (*source)()
}

func (t *Telemetry) dial() (*grpc.ClientConn, error) {
	creds, err := t.credentials()
	if err != nil {
		return nil, err
	}
	return grpc.NewClient("dns:///"+t.c.Endpoint,
		grpc.WithTransportCredentials(creds),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: time.Second, Multiplier: 1.6, Jitter: 0.2, MaxDelay: maxBackoff},
			MinConnectTimeout: connectTimeout,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: keepaliveTime, Timeout: keepaliveTimeout}),
		grpc.WithDisableServiceConfig(), grpc.WithDisableRetry(), grpc.WithNoProxy(), grpc.WithUserAgent(t.c.Service+"/"+cmp.Or(t.c.Version, "0")),
	)
}

// credentials returns plaintext credentials only if TLS is off. There is no fallback when verification
// fails.
func (t *Telemetry) credentials() (credentials.TransportCredentials, error) {
	if !t.c.TLS {
		return insecure.NewCredentials(), nil
	}
	host, _, err := net.SplitHostPort(t.c.Endpoint)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: cmp.Or(t.c.ServerName, host)}
	if !t.c.CustomCA {
		return credentials.NewTLS(config), nil
	}
	return &reloadingTLS{TransportCredentials: credentials.NewTLS(config), config: config, ca: t.ca}, nil
}

// reloadingTLS loads the CA certificates for each TLS handshake, so they can rotate without a restart.
type reloadingTLS struct {
	credentials.TransportCredentials
	config *tls.Config
	ca     *deferredCA
}

// ClientHandshake implements credentials.TransportCredentials.
func (c *reloadingTLS) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	pool, err := c.ca.pool()
	if err != nil {
		return nil, nil, fmt.Errorf("verify the collector: %w", err)
	}
	config := c.config.Clone()
	config.RootCAs = pool
	return credentials.NewTLS(config).ClientHandshake(ctx, authority, raw)
}

// Clone implements credentials.TransportCredentials.
func (c *reloadingTLS) Clone() credentials.TransportCredentials {
	return &reloadingTLS{TransportCredentials: c.TransportCredentials.Clone(), config: c.config, ca: c.ca}
}
