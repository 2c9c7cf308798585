package podnet

import (
	"errors"
	"slices"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/process/logkey"
)

// CloseConnections aborts Envoy's connections in a sandbox whose containers have stopped. Those that Envoy has
// closed may still deliver their last data, and stay.
func (w *Worker) CloseConnections() {
	sockets, err := sockdiag.List(w.c.Sandbox.NetNS, w.c.Sandbox.IPs)
	if err == nil {
		_, err = sockdiag.Close(w.c.Sandbox.NetNS, slices.DeleteFunc(sockets, func(s sockdiag.Socket) bool { return s.Closing }))
	}
	if err != nil && !errors.Is(err, netns.ErrGone) {
		w.c.Log.Warn("cannot close the connections of a deleted pod; its peers notice within about a minute", logkey.Error, err)
	}
}
