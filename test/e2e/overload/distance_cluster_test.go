//go:build cluster

package overload_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

const distantManifests = `
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: far}
spec: {backends: {receiveBufferKiB: %d}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: far}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: far}}
  listeners: [{name: http, protocol: HTTP, port: %d}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: far}
spec: {parentRefs: [{name: far}], rules: [{backendRefs: [{name: far, port: 80}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: far}
spec: {ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: far, labels: {kubernetes.io/service-name: far}}
addressType: IPv4
ports: [{port: %d}]
endpoints: [{addresses: [%s]}]
`

// BenchmarkReceiveBuffer measures one download through a Gateway, beside a direct one.
func BenchmarkReceiveBuffer(b *testing.B) {
	g, port := start(b, memoryLimit), freeport.One(b)
	l, err := new(net.ListenConfig).Listen(b.Context(), "tcp4", ":0")
	must.NoError(b, err)
	server := &http.Server{Handler: &flood.Server{}, ReadHeaderTimeout: waitTimeout}
	go func() { _ = server.Serve(l) }()
	defer server.Close()
	backendPort := l.Addr().(*net.TCPAddr).Port

	for _, roundTrip := range []time.Duration{0, 50 * time.Millisecond} {
		backend := netns.NodeIP()
		if roundTrip > 0 {
			backend = netns.Distant(b, roundTrip)
		}
		b.Run(fmt.Sprint(roundTrip, "/direct"), func(b *testing.B) { download(b, fmt.Sprint("http://", backend, ":", backendPort)) })
		for _, kib := range []int{320, 2048, 0} {
			_, err := g.Apply(b.Context(), "far.yaml", fmt.Sprintf(distantManifests, kib, port, backendPort, backend))
			must.NoError(b, err)
			b.Run(fmt.Sprint(roundTrip, "/receiveBufferKiB=", kib), func(b *testing.B) { download(b, urlOf(port)) })
		}
	}
}

func download(b *testing.B, url string) {
	resp, err := http.Get(url + flood.Endless)
	must.NoError(b, err)
	defer resp.Body.Close()
	_, err = io.CopyN(io.Discard, resp.Body, 8<<20) // TCP's slow start
	must.NoError(b, err)
	buffer := make([]byte, 4<<20)
	b.SetBytes(int64(len(buffer)))
	for b.Loop() {
		_, err := io.ReadFull(resp.Body, buffer)
		must.NoError(b, err)
	}
}
