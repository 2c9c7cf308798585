//go:build component

package envoy_test

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/internal/proxy/exporthealth"
	"aether.io/aether/test/framework/collector"
	"aether.io/aether/test/framework/wait"
)

// Each kind of collector failure must be identifiable from Envoy's stats alone.
func TestCollectorFailuresAreDiagnosedFromStats(t *testing.T) {
	plain := func(port uint32) (envoy.Collector, []model) {
		return envoy.Collector{Host: "127.0.0.1", Port: port}, nil
	}
	withTLS := func(t *testing.T) (envoy.Collector, []model) {
		return target(collector.Start(t, collector.Config{TLS: true}))
	}
	for name, c := range map[string]struct {
		collector func(t *testing.T) (envoy.Collector, []model)
		want      string // prefix of the failure reason; empty if exports succeed
	}{
		"healthy collector": {withTLS, ""},
		"connection refused": {
			func(t *testing.T) (envoy.Collector, []model) { return plain(freePort(t)) }, "CollectorUnreachable: cannot connect to the collector",
		},
		"name does not resolve": {
			func(*testing.T) (envoy.Collector, []model) {
				return envoy.Collector{Host: "collector.invalid", Port: 4317}, nil
			}, "CollectorUnreachable: the collector's name does not resolve",
		},
		"no response": {
			func(t *testing.T) (envoy.Collector, []model) { return plain(accept(t, func(net.Conn) {})) }, "CollectorNotAnswering: the collector does not respond in time",
		},
		"wrong protocol": {
			func(t *testing.T) (envoy.Collector, []model) {
				return plain(accept(t, func(c net.Conn) {
					_, _ = io.WriteString(c, "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n")
				}))
			}, "CollectorRefuses: the collector does not serve OTLP",
		},
		"OTLP services not implemented": {
			func(t *testing.T) (envoy.Collector, []model) {
				l, err := net.Listen("tcp", "127.0.0.1:0")
				if err != nil {
					t.Fatal(err)
				}
				s := grpc.NewServer()
				done := make(chan struct{})
				go func() { // ends with Stop
					defer close(done)
					_ = s.Serve(l)
				}()
				t.Cleanup(func() {
					s.Stop()
					<-done
				})
				return plain(uint32(l.Addr().(*net.TCPAddr).Port))
			}, "CollectorRefuses: the collector returns errors",
		},
		"collector requires TLS": {
			func(t *testing.T) (envoy.Collector, []model) {
				to, _ := withTLS(t)
				to.TLS = nil
				return to, nil
			}, "CollectorRefuses: the collector closes connections",
		},
		"collector does not use TLS": {
			func(t *testing.T) (envoy.Collector, []model) {
				to, trust := withTLS(t)
				to.Port = uint32(collector.Start(t, collector.Config{}).Port)
				return to, trust
			}, "CollectorNotVerified: the TLS handshake with the collector failed",
		},
		"certificate from an untrusted CA": {
			func(t *testing.T) (envoy.Collector, []model) {
				to, _ := withTLS(t)
				_, others := withTLS(t)
				return to, others
			}, "CollectorNotVerified: the collector's certificate is untrusted",
		},
		"certificate for another name": {
			func(t *testing.T) (envoy.Collector, []model) {
				to, trust := withTLS(t)
				to.TLS = envoy.CollectorTLS("other.example", "")
				return to, trust
			}, "CollectorNotVerified: the collector's certificate is for a different name",
		},
		"CA bundle missing": {
			func(t *testing.T) (envoy.Collector, []model) {
				to, _ := withTLS(t)
				return to, nil
			}, "CollectorCAMissing: no CA certificates are available",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			to, more := c.collector(t)
			r := newRig(t, func(b *bootstrap.Config) {
				if to.TLS == nil { // metric export cannot use CA certificates delivered over SDS
					b.Collector = &to
				}
			})
			admin := envoyadmin.New(r.dir + "/admin.sock")
			defer admin.Close()
			w, err := exporthealth.New(exporthealth.Config{
				Envoy: admin, Exporting: func() bool { return true }, Interval: 100 * time.Millisecond, Confirm: 300 * time.Millisecond,
			})
			if err != nil {
				t.Fatal(err)
			}
			done := make(chan error, 1)
			go func() { done <- w.Run(t.Context()) }() // the context is canceled before cleanups run
			t.Cleanup(func() { <-done })
			port := telemetry(t, r, to, more...)
			r.runtime(t, layer(true, 100, 1))
			want := "ok "
			if c.want != "" {
				want = "failed " + c.want
			}
			wait.Until(t, want, func() bool {
				fetch(t, port, 4, "/a")
				list := w.Checks()
				return len(list) == 1 && strings.HasPrefix(list[0].State+" "+list[0].Reason, want)
			}, wait.Dump(func() string {
				return r.get("/stats?usedonly&filter=aether-otel|open_?telemetry")
			}))
		})
	}
}
