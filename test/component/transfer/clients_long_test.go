//go:build component && long

package transfer_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"hash"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"aether.io/aether/test/framework/bulk"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/nginx"
	"aether.io/aether/test/framework/testbed"
)

func TestLongRealClientsGetWholeResponses(t *testing.T) {
	t.Parallel()
	clients, routes := realClients(t), clientRoutes(testbed.HTTP1, testbed.H2C, testbed.GRPC)
	bed := testbed.Start(t, testbed.Config{Routes: routes, Serve: bulk.Server{T: t}.Serve})
	sizes := rand.New(rand.NewPCG(1, 1)) // a cut depends on where the end of a response falls
	downloads := clientDownloads{t: t}
	defer downloads.Wait()
	for _, r := range routes {
		for _, name := range slices.Sorted(maps.Keys(clients)) {
			client, from := clients[name], bed.Through(r)
			if client.protocol != r.Backend {
				continue
			}
			if client.behindNginx {
				from = clientProxy(t, from)
			}
			for _, pace := range []clientPace{{bytesPerSecond: 20_000}, {pause: time.Minute}} {
				for _, least := range []int64{200_000, 650_000, 1_100_000} {
					downloads.start(fmt.Sprint(name, " through ", r.Path), client, from, least+sizes.Int64N(450_000), pace)
				}
			}
		}
	}
}

// The server ends the call at once, and the client then reads for longer than Envoy's stream timeouts.
func TestLongSlowGRPCClientGetsAllMessages(t *testing.T) {
	t.Parallel()
	const seconds = 360
	client := clientOfGRPC(grpc.WithStaticStreamWindowSize(64 << 10)) // a window that grows would take the data out of Envoy
	routes := clientRoutes(testbed.GRPC)
	bed := testbed.Start(t, testbed.Config{Routes: routes, Serve: bulk.Server{T: t}.Serve})
	downloads := clientDownloads{t: t}
	for _, r := range routes {
		for _, size := range []int{1_000_000, 1_200_000} {
			downloads.start(string(r.Path), client, bed.Through(r), int64(size), clientPace{bytesPerSecond: size / seconds})
		}
	}
	downloads.Wait()
}

// clientLink has a rate, and therefore packets of the real size.
func clientLink() netns.Link { return netns.Link{RoundTrip: 2 * time.Millisecond, Rate: 125_000_000} }

func clientRoutes(protocols ...testbed.Protocol) (routes []testbed.Route) {
	for _, path := range []testbed.Path{testbed.HTTPRoute, testbed.MeshHTTP} {
		for _, protocol := range protocols {
			routes = append(routes, testbed.Route{Path: path, Backend: protocol, ClientLink: clientLink()})
		}
	}
	return routes
}

// clientProxy puts nginx in the client's pod. It uses HTTP/1.0, so it takes a close for the end of a response without a length.
func clientProxy(t *testing.T, to testbed.Target) testbed.Target {
	const address = "127.0.0.1:8080"
	nginx.Start(t, nginx.Config{Mode: nginx.HTTP10, Pod: to.Client, Listen: address, Backend: to.Address})
	to.Address = address
	return to
}

// clientDownloads checks downloads in parallel.
type clientDownloads struct {
	sync.WaitGroup
	t *testing.T
}

// start returns when the first bytes arrive. A hundred programs that start at once would leave Envoy no CPU time.
func (d *clientDownloads) start(name string, c realClient, from testbed.Target, size int64, pace clientPace) {
	ctx, cancel := context.WithTimeout(d.t.Context(), 8*time.Minute)
	starting, started := context.WithCancel(ctx)
	got, want := &clientOutput{clientPace: pace, started: started, sum: sha256.New()}, sha256.New()
	_, _ = io.Copy(want, bulk.Content(size))
	d.Go(func() {
		defer cancel()
		err := c.download(ctx, from, size, got)
		same := bytes.Equal(got.sum.Sum(nil), want.Sum(nil))
		if err != nil || !same {
			d.t.Errorf("%s, at %d B/s after a pause of %s: got %d of %d bytes; same hash: %t; error: %v", name, pace.bytesPerSecond, pace.pause, got.size, size, same, err)
		}
	})
	<-starting.Done()
}

type clientPace struct {
	pause          time.Duration // after the first bytes
	bytesPerSecond int           // 0 is unlimited
}

// clientOutput hashes a response at a pace.
type clientOutput struct {
	clientPace
	started func()
	sum     hash.Hash
	size    int
}

func (o *clientOutput) Write(p []byte) (int, error) {
	if o.size == 0 {
		o.started()
		<-time.After(o.pause)
	}
	if o.bytesPerSecond > 0 {
		<-time.After(time.Duration(len(p)) * time.Second / time.Duration(o.bytesPerSecond))
	}
	o.size += len(p)
	return o.sum.Write(p)
}
