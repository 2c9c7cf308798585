// Package podtap reports the TCP connections, their first data and the DNS answers in a pod's network namespace. An nftables table
// copies their packets to a netlink socket, and changes none. The kernel deletes the table with its owner's socket,
// so nothing remains after a crash (ADR 0082).
//
// It needs Linux 5.12 with nft_log and nfnetlink_log, CAP_SYS_ADMIN and CAP_NET_ADMIN.
package podtap

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"syscall"
	"time"

	"golang.org/x/time/rate"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sockdiag"
)

// maxPackets bounds the work for one Tap, per second. The kernel drops the copies of further packets.
const maxPackets = 20000

// Config configures a Tap. Its functions are called on one goroutine at a time.
type Config struct {
	Pod netns.Namespace
	// Inbound gets the connections that reach the pod from other hosts without mutual TLS. It may be nil.
	Inbound func(source netip.Addr, port uint16)
	// IsProbe and IsOpenProbe select the new and the older connections that Inbound does not get.
	IsProbe     func(source netip.Addr, port uint16, ttl uint8) bool
	IsOpenProbe func(sockdiag.Connection) bool
	// Outbound gets each Dial once its first data is known, which takes up to 15 s. If it is nil, Resolved is not called.
	Outbound func(Dial)
	// Resolved gets the answers of the cluster's DNS.
	Resolved func(Answer)
	// Lost means that some packets were not reported.
	Lost func(error)
}

// Tap observes one pod.
type Tap struct {
	kernel *kernel
	stop   context.CancelFunc
	done   chan struct{}
}

// Open starts a Tap, and reports the connections that are already open. The Tap keeps the namespace alive until Close.
func Open(ctx context.Context, c Config) (*Tap, error) {
	resolvers, err := ReadResolvers()
	if err != nil {
		c.Lost(err)
	}
	k, err := openKernel(c)
	if err != nil {
		return nil, fmt.Errorf("copy packets with nftables (needs Linux 5.12 with nft_log and nfnetlink_log): %w", err)
	}
	d := newDecoder(c, resolvers)
	open, err := sockdiag.Application(c.Pod)
	if err != nil {
		c.Lost(err)
	}
	for _, conn := range open {
		switch {
		case conn.Inbound && c.Inbound != nil:
			d.flows.add(flow{from: conn.Remote, to: conn.Local}) // its first packet may be waiting
			if !c.IsOpenProbe(conn) {
				c.Inbound(conn.Remote.Addr(), conn.Local.Port())
			}
		case !conn.Inbound && c.Outbound != nil:
			d.dials.wasOpen(conn)
		}
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	t := &Tap{kernel: k, stop: stop, done: make(chan struct{})}
	go t.read(ctx, d)
	return t, nil
}

// read returns after Close, or if the socket fails.
func (t *Tap) read(ctx context.Context, d *decoder) {
	defer close(t.done)
	defer d.dials.closeAll()
	limit := rate.NewLimiter(maxPackets, maxPackets)
	for {
		var deadline time.Time
		if len(d.dials.pending) > 0 {
			deadline = time.Now().Add(expiryInterval)
		}
		t.kernel.setDeadline(deadline)
		packets, err := t.kernel.receive()
		now := time.Now()
		for _, p := range packets {
			d.decode(p, now)
		}
		d.dials.expire(now)
		switch {
		case limit.WaitN(ctx, min(len(packets), maxPackets)) != nil:
			return
		case errors.Is(err, os.ErrDeadlineExceeded):
		case errors.Is(err, syscall.ENOBUFS):
			d.c.Lost(errors.New("packets arrived faster than the agent reads them"))
		case err != nil:
			d.c.Lost(err)
			return
		}
	}
}

// IsRunning reports whether the Tap still reads packets. t may be nil.
func (t *Tap) IsRunning() bool {
	if t == nil {
		return false
	}
	select {
	case <-t.done:
		return false
	default:
		return true
	}
}

// Close removes the table. No function of the Config is called after it has returned.
func (t *Tap) Close() {
	t.stop()
	t.kernel.close()
	<-t.done
}
