// Package collector runs the OpenTelemetry Collector from tools/collector on loopback and lets a test
// read the telemetry that it received.
package collector

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/wait"
)

// startTimeout limits the wait for the collector to start listening.

// Config configures the collector's listener.
type Config struct {
	TLS  bool   // serve a certificate for localhost, signed by Collector.CA
	Port uint16 // 0 picks a free port
}

// Collector is a running collector process.
type Collector struct {
	Host string // "127.0.0.1"; "localhost" with TLS
	Port uint16
	CA   []byte // PEM; nil without TLS

	dir  string
	cmd  *exec.Cmd
	done chan struct{} // closed when the process exits
}

// Start runs a collector until Stop is called or the test ends. It builds the binary if it is not
// cached.
func Start(t *testing.T, c Config) *Collector {
	t.Helper()
	program := find(t)
	out := &Collector{Host: "127.0.0.1", Port: c.Port, dir: t.TempDir()}
	if out.Port == 0 {
		out.Port = uint16(freeport.One(t))
	}
	tls := ""
	if c.TLS {
		out.Host = "localhost"
		cert, key, ca := Certificate(t, "localhost")
		out.CA = ca
		write(t, out.path("tls.crt"), cert)
		write(t, out.path("tls.key"), key)
		tls = fmt.Sprintf("\n        tls: {cert_file: %s, key_file: %s}", out.path("tls.crt"), out.path("tls.key"))
	}
	write(t, out.path("config.yaml"), fmt.Appendf(nil, `receivers:
  otlp:
    protocols:
      grpc:
        endpoint: 127.0.0.1:%d%s
exporters:
  lines: {path: %s}
service:
  telemetry: {metrics: {level: none}, logs: {level: warn}}
  pipelines:
    logs: {receivers: [otlp], exporters: [lines]}
    traces: {receivers: [otlp], exporters: [lines]}
    metrics: {receivers: [otlp], exporters: [lines]}
`, out.Port, tls, out.path("received")))
	log, err := os.Create(out.path("log"))
	if err != nil {
		t.Fatal(err)
	}
	out.cmd = exec.CommandContext(t.Context(), program, "--config", "file:"+out.path("config.yaml"))
	out.cmd.Stdout, out.cmd.Stderr = log, log
	out.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := out.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	out.done = make(chan struct{})
	go func() { // returns when the process exits
		defer close(out.done)
		_ = out.cmd.Wait()
	}()
	t.Cleanup(func() {
		out.Stop()
		_ = log.Close()
		if text, _ := os.ReadFile(out.path("log")); t.Failed() {
			t.Logf("the collector's log:\n%s", text)
		}
	})
	out.await(t)
	return out
}

// Stop kills the collector. Telemetry that it received remains readable.
func (c *Collector) Stop() {
	_ = c.cmd.Process.Kill()
	<-c.done
}

func (c *Collector) path(name string) string { return filepath.Join(c.dir, name) }

func (c *Collector) await(t *testing.T) {
	t.Helper()
	wait.ForContext(t, "the collector listens", func(ctx context.Context) error {
		select {
		case <-c.done:
			return wait.Stop(errors.New("it exited during startup"))
		default:
		}
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", c.Port))
		if err == nil {
			_ = conn.Close()
		}
		return err
	})
}

func find(t *testing.T) string {
	t.Helper()
	root, err := build.Root(".")
	if err != nil {
		t.Fatal(err)
	}
	cache, err := build.Cache()
	if err != nil {
		t.Fatal(err)
	}
	var buildLog bytes.Buffer
	program, err := build.Collector(root).Make(t.Context(), cache, &buildLog)
	if err != nil {
		t.Fatalf("%v\n%s", err, buildLog.String())
	}
	return program
}

func write(t *testing.T, path string, text []byte) {
	t.Helper()
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// Raw returns the telemetry received so far, as one OTLP/JSON request per line, oldest first.
func (c *Collector) Raw(t *testing.T) []byte {
	t.Helper()
	raw, err := os.ReadFile(c.path("received"))
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	return raw
}

// Received returns the decoded OTLP requests received so far, oldest first.
func (c *Collector) Received(t *testing.T) Requests {
	t.Helper()
	return Parse(t, c.Raw(t))
}

// Parse decodes the output of a collector.
func Parse(t *testing.T, raw []byte) Requests {
	t.Helper()
	var list Requests
	for line := range bytes.Lines(raw) {
		if !bytes.HasSuffix(line, []byte("\n")) {
			break // the last line is still being written
		}
		var r Request
		if err := json.Unmarshal(line, &r); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		list = append(list, r)
	}
	return list
}
