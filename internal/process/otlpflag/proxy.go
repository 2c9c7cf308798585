package otlpflag

import (
	"io"
	"strings"

	"github.com/spf13/pflag"
)

// ForProxy derives a proxy's telemetry flags from a controller's arguments, so that both export the
// same signals. It skips unrelated flags, and malformed ones, which the controller reports.
func ForProxy(controller []string) []string {
	var f Flags
	var configMap string
	known := pflag.NewFlagSet("", pflag.ContinueOnError)
	known.SetOutput(io.Discard)
	f.Register(known, Help{})
	known.StringVar(&configMap, ControllerCAFlag, "", "")
	var out []string
	for _, arg := range controller {
		name, _, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		if known.Lookup(name) == nil || known.Parse([]string{arg}) != nil {
			continue
		}
		if name != ControllerCAFlag {
			out = append(out, arg)
		}
	}
	if configMap != "" {
		out = append(out, "--"+ProxyCAFlag)
	}
	return out
}

// Names of the flags that select the collector's CA certificates in each program.
const (
	ControllerCAFlag = "otlp-ca-config-map"
	ProxyCAFlag      = "otlp-ca-discovered"
)
