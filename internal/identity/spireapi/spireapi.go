// Package spireapi connects to the sockets of the node's SPIRE agent: the Workload API, and the admin
// socket with the Delegated Identity API. SPIRE identifies the caller by the socket's peer credentials.
package spireapi

import (
	"context"
	"fmt"
	"net/url"
	"path"
	"time"

	"github.com/spiffe/go-spiffe/v2/workloadapi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
)

// retry is the delay after any failure. It is constant because the socket is node-local and an
// administrator may be waiting for a fix to take effect.
const retry = 2 * time.Second

// CheckAddress returns an error unless address names a Unix socket. The APIs send private keys
// unencrypted, so a TCP address is not accepted.
func CheckAddress(address string) error {
	if u, err := url.Parse(address); err != nil || address != "unix://"+u.Path || !path.IsAbs(u.Path) {
		return fmt.Errorf("%q is not of the form unix:///path", address)
	}
	return nil
}

// reconnect limits gRPC's backoff, whose default of 2 minutes can exceed the lifetime of an SVID.
func reconnect() grpc.DialOption {
	c := backoff.DefaultConfig
	c.BaseDelay, c.MaxDelay = retry/20, retry
	return grpc.WithConnectParams(grpc.ConnectParams{Backoff: c, MinConnectTimeout: 20 * time.Second})
}

// Dial returns a connection to a socket. It connects on the first call.
func Dial(address string) (*grpc.ClientConn, error) {
	if err := CheckAddress(address); err != nil {
		return nil, err
	}
	return grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()), reconnect())
}

// Watch passes the caller's SVIDs and every failure of the Workload API to w, until ctx is done.
func Watch(ctx context.Context, address string, w workloadapi.X509ContextWatcher) error {
	client, err := workloadapi.New(ctx, workloadapi.WithAddr(address), workloadapi.WithBackoffStrategy(constantBackoff{}), workloadapi.WithDialOptions(reconnect()))
	if err != nil {
		return fmt.Errorf("workload socket %q: %w", address, err)
	}
	defer client.Close()
	// The client gives up on errors that it considers permanent. Retry anyway, because SPIRE may be
	// reconfigured or replaced.
	for ctx.Err() == nil {
		_ = client.WatchX509Context(ctx, w) // w already received the error
		select {
		case <-ctx.Done():
		case <-time.After(retry):
		}
	}
	return ctx.Err()
}

// constantBackoff implements workloadapi.BackoffStrategy and workloadapi.Backoff.
type constantBackoff struct{}

func (constantBackoff) NewBackoff() workloadapi.Backoff { return constantBackoff{} }
func (constantBackoff) Next() time.Duration             { return retry }
func (constantBackoff) Reset()                          {}
