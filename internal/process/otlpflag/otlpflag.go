// Package otlpflag defines the flags, shared by all components, that configure export to an
// OpenTelemetry Collector. Package telemetry does the exporting.
package otlpflag

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"aether.io/aether/internal/model/dnsname"
)

// DefaultSampleRate is the default fraction of traces that are exported.
const DefaultSampleRate = 0.1

// Flags holds the collector's connection settings and the signals to export.
type Flags struct {
	Enabled     bool // exports metrics; also required for logs and traces
	Logs        bool
	TraceExport bool
	SampleRate  float64 // fraction of traces, 0..1

	Endpoint   string // host:port; empty disables export
	TLS        bool
	ServerName string // defaults to the endpoint's host
	CASource   string // source of the CA certificates, set by a program-specific flag; empty uses the system roots
}

// Help holds extra help text for flags that have additional effects in a program.
type Help struct {
	Enabled, Logs, SampleRate, TraceExport string // appended as a further sentence; optional
}

// Register adds the flags to s.
func (f *Flags) Register(s *pflag.FlagSet, more Help) {
	also := func(text, more string) string {
		if more == "" {
			return text
		}
		return text + ". " + more
	}
	s.BoolVar(&f.Enabled, "otel-enabled", false, also("export this process's metrics to --otlp-endpoint, in addition to serving /metrics", more.Enabled))
	s.BoolVar(&f.Logs, "logs-enabled", false, also("export this process's logs, in addition to writing them to standard error (requires --otel-enabled)", more.Logs))
	s.BoolVar(&f.TraceExport, "trace-export", false, also("export this process's traces (requires --otel-enabled)", more.TraceExport))
	s.Float64Var(&f.SampleRate, "trace-sample-rate", DefaultSampleRate, also("fraction of this process's traces to export, from 0 to 1", more.SampleRate))
	s.StringVar(&f.Endpoint, "otlp-endpoint", "", "host:port of the OpenTelemetry Collector (OTLP over gRPC); if empty, nothing is exported")
	s.BoolVar(&f.TLS, "otlp-tls", false, "connect to the collector over TLS")
	s.StringVar(&f.ServerName, "otlp-server-name", "", "name to verify in the collector's certificate (requires --otlp-tls); defaults to the endpoint's host")
}

// Check validates the flags and returns the errors joined.
func (f *Flags) Check() error {
	errs := []error{CheckSampleRate(f.SampleRate)}
	if f.Endpoint == "" {
		if f.TLS || f.ServerName != "" || f.CASource != "" {
			errs = append(errs, errors.New("--otlp-tls, --otlp-server-name and the collector CA flag require --otlp-endpoint"))
		}
		return errors.Join(errs...)
	}
	if err := CheckEndpoint(f.Endpoint); err != nil {
		return errors.Join(append(errs, err)...)
	}
	host, _ := f.Target()
	if !f.TLS && (f.ServerName != "" || f.CASource != "") {
		errs = append(errs, errors.New("--otlp-server-name and the collector CA flag cannot be used without --otlp-tls"))
	}
	if _, err := netip.ParseAddr(host); err == nil && f.TLS && f.ServerName == "" {
		errs = append(errs, fmt.Errorf("--otlp-endpoint %q is an IP address; set --otlp-server-name to the name in the collector's certificate", f.Endpoint))
	}
	return errors.Join(errs...)
}

// CheckEndpoint validates a non-empty --otlp-endpoint.
func CheckEndpoint(endpoint string) error {
	host, port, err := net.SplitHostPort(endpoint)
	number, bad := strconv.ParseUint(port, 10, 16)
	if err != nil || host == "" || bad != nil || number == 0 {
		return fmt.Errorf("--otlp-endpoint %q is not host:port", endpoint)
	}
	if a, err := netip.ParseAddr(host); err == nil && a.Zone() == "" {
		return nil
	}
	err = dnsname.Check(host)
	if strings.Contains(host, "*") {
		err = errors.New("wildcards are not allowed")
	}
	if err != nil {
		return fmt.Errorf("--otlp-endpoint %q: the host is not a DNS name or IP address: %w", endpoint, err)
	}
	return nil
}

// CheckSampleRate validates --trace-sample-rate.
func CheckSampleRate(rate float64) error {
	if rate >= 0 && rate <= 1 { // false for NaN
		return nil
	}
	return fmt.Errorf("--trace-sample-rate %g is not in 0..1", rate)
}

// Target returns the endpoint's host and port, or zero values if it is unset. The flags must have
// passed Check.
func (f *Flags) Target() (host string, port uint32) {
	host, text, _ := net.SplitHostPort(f.Endpoint)
	number, _ := strconv.ParseUint(text, 10, 16)
	return host, uint32(number)
}
