// Package rpc makes the agent's unary calls to the controller, over mutual TLS with the agent's SVID.
package rpc

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery/dial"
	"aether.io/aether/internal/discovery/identity"
)

const (
	timeout       = 5 * time.Second // per call
	maxConcurrent = 8
)

var errNoSVID = errors.New("the agent has no valid SVID")

// Config configures a Client. Endpoint and Identity are required.
type Config struct {
	Endpoint string // the controller's stream listener, https://host:port
	Identity *identity.Source
	Calls    stats.Handler // gRPC instrumentation
}

// Client keeps one connection open, so that a starting pod does not wait for DNS and a handshake. It is
// safe for concurrent use. Callers retry failed calls.
type Client struct {
	c        Config
	endpoint dial.Endpoint
	slots    chan struct{}

	mu   sync.Mutex // guards the fields below
	conn *dial.Conn // nil before the first call and after a connection failure
	svid *identity.SVID
}

// New returns a Client, which connects on its first call.
func New(c Config) (*Client, error) {
	endpoint, err := dial.ParseEndpoint(c.Endpoint)
	if err != nil {
		return nil, err
	}
	return &Client{c: c, endpoint: endpoint, slots: make(chan struct{}, maxConcurrent)}, nil
}

// Close closes the connection.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.disconnect()
}

// IssueWorkload returns the DER certificate chain of a pod's SVID for the key in csr.
func (c *Client) IssueWorkload(ctx context.Context, pod *discoveryv1.PodRef, csr []byte) (chain [][]byte, err error) {
	err = c.call(ctx, func(ctx context.Context, server discoveryv1.DiscoveryClient) error {
		resp, err := server.IssueWorkload(ctx, &discoveryv1.IssueWorkloadRequest{Pod: pod, CsrDer: csr})
		chain = resp.GetSvidChainDer()
		return err
	})
	return chain, err
}

// ReportWorkload sets or removes a pod's Meshed condition.
func (c *Client) ReportWorkload(ctx context.Context, req *discoveryv1.ReportWorkloadRequest) error {
	return c.call(ctx, func(ctx context.Context, server discoveryv1.DiscoveryClient) error {
		_, err := server.ReportWorkload(ctx, req)
		return err
	})
}

// ReportTermination reports that the agent's pod is terminating. It returns why no agent will replace it,
// or "" if one will or may.
func (c *Client) ReportTermination(ctx context.Context) (noSuccessor string, err error) {
	err = c.call(ctx, func(ctx context.Context, server discoveryv1.DiscoveryClient) error {
		resp, err := server.ReportWorkload(ctx, &discoveryv1.ReportWorkloadRequest{AgentTerminating: true})
		noSuccessor = resp.GetNoSuccessor()
		return err
	})
	return noSuccessor, err
}

// DrainEnded reports whether the agent must stop draining. It returns errors.ErrUnsupported if the controller
// has version 0.3.0 or earlier.
func (c *Client) DrainEnded(ctx context.Context) (ended bool, err error) {
	err = c.call(ctx, func(ctx context.Context, server discoveryv1.DiscoveryClient) error {
		resp, err := server.ReportWorkload(ctx, &discoveryv1.ReportWorkloadRequest{AgentDraining: true})
		ended = resp.GetDrainEnded()
		return err
	})
	if status.Code(err) == codes.InvalidArgument {
		return false, errors.ErrUnsupported
	}
	return ended, err
}

// WarnWorkload records a Warning Event about a pod.
func (c *Client) WarnWorkload(ctx context.Context, req *discoveryv1.WarnWorkloadRequest) error {
	return c.call(ctx, func(ctx context.Context, server discoveryv1.DiscoveryClient) error {
		_, err := server.WarnWorkload(ctx, req)
		return err
	})
}

func (c *Client) call(ctx context.Context, do func(context.Context, discoveryv1.DiscoveryClient) error) error {
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	conn, err := c.connect()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err = do(ctx, discoveryv1.NewDiscoveryClient(conn))
	// Package dial disables reconnects, and a new connection may reach another replica.
	if code := status.Code(err); code == codes.Unavailable || code == codes.DeadlineExceeded || code == codes.Unauthenticated {
		c.mu.Lock()
		if c.conn == conn {
			c.disconnect()
		}
		c.mu.Unlock()
	}
	return conn.Explain(err)
}

// connect returns a connection that presents the current SVID.
func (c *Client) connect() (*dial.Conn, error) {
	own := c.c.Identity.Current()
	if own == nil || own.ExpiredAt(time.Now()) {
		return nil, errNoSVID
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != nil && c.svid == own {
		return c.conn, nil
	}
	c.disconnect()
	conn, err := dial.New(c.endpoint, c.c.Identity.ClientTLS(own), c.c.Calls)
	c.conn, c.svid = conn, own
	return conn, err
}

// disconnect fails the calls in progress. The caller holds c.mu.
func (c *Client) disconnect() {
	if c.conn != nil {
		_ = c.conn.Close() // fails only if it is already closed
		c.conn = nil
	}
}
