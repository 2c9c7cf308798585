//go:build cluster

package kubernetes_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/test/framework/must"
)

// startingProxy stays pending, like a proxy that waits for its first SVID.
const startingProxy = `
---
apiVersion: v1
kind: Pod
metadata: {name: starting, namespace: aether-system, labels: {app.kubernetes.io/component: shared-proxy}}
spec: {serviceAccountName: coxswain-shared-proxy, containers: [{name: c, image: i}]}
`

// limitedFrom returns a function that sends n Bootstrap requests from a loopback address, and counts those that
// exceed a rate limit. Their token is invalid, so none is refunded.
func (r *rig) limitedFrom(source string) func(ctx context.Context, n int) int {
	r.Helper()
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}}
	conf := &tls.Config{MinVersion: tls.VersionTLS13, InsecureSkipVerify: true} // only the server's limits are under test
	conn := must.Get(grpc.NewClient("passthrough:///"+r.at(r.boot), grpc.WithTransportCredentials(credentials.NewTLS(conf)),
		grpc.WithContextDialer(func(ctx context.Context, to string) (net.Conn, error) { return dialer.DialContext(ctx, "tcp", to) })))(r.T)
	r.Cleanup(func() { _ = conn.Close() })
	client := discoveryv1.NewDiscoveryClient(conn)
	return func(ctx context.Context, n int) (limited int) {
		for range n {
			_, err := client.Bootstrap(ctx, &discoveryv1.BootstrapRequest{SaToken: "invalid"}, grpc.WaitForReady(true))
			if status.Code(err) == codes.ResourceExhausted {
				limited++
			}
		}
		return limited
	}
}

func TestUnknownPodsCannotStarveBootstrapRequests(t *testing.T) {
	const proxyIP = "127.0.2.200"
	r := newRig(t)
	r.kubectl(objects+startingProxy, "apply", "-f", "-")
	r.kubectl("", "patch", "pod", "starting", "-n", namespace, "--subresource=status", "--type=merge",
		"-p", fmt.Sprintf(`{"status": {"podIP": %[1]q, "podIPs": [{"ip": %[1]q}]}}`, proxyIP))
	r.startController()
	proxy := r.limitedFrom(proxyIP)
	var strangers []func(context.Context, int) int
	for i := range 40 {
		strangers = append(strangers, r.limitedFrom(fmt.Sprintf("127.0.2.%d", i+1)))
	}
	r.eventually("the proxy's requests are reviewed while those of unknown pods are limited", func(ctx context.Context) bool {
		proxy(ctx, 1) // connects
		var limited atomic.Int64
		var flood sync.WaitGroup // One request at a time stays below the limit if the API server is slow.
		for _, stranger := range strangers {
			flood.Go(func() { limited.Add(int64(stranger(ctx, 15))) })
		}
		flood.Wait()
		return limited.Load() > 0 && proxy(ctx, 15) == 0 && ctx.Err() == nil
	})
}
