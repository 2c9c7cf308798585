package budget

import (
	"errors"

	"aether.io/aether/internal/mesh/lostpeer"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/process/logkey"
)

// closeLost closes a pod's connections to lost peers. It shares the Enforcer's listing, because the kernel scans the
// whole node's connection table for each one. A failure is only logged, because the pod works without this.
func (e *Enforcer) closeLost(pod *Pod, sockets []sockdiag.Socket) {
	closed, err := lostpeer.Close(pod.Netns, sockets, lostpeer.Silence)
	if closed > 0 {
		e.c.Log.Info("closed connections whose peer stopped answering",
			logkey.Namespace, pod.Namespace, logkey.Pod, pod.Name, logkey.Count, closed)
	}
	if err == nil || errors.Is(err, netns.ErrGone) {
		return
	}
	e.lostWarning.Do(func() {
		e.c.Log.Warn("cannot close connections to lost peers; the kernel closes them after about 15 minutes",
			logkey.Namespace, pod.Namespace, logkey.Pod, pod.Name, logkey.Error, err)
	})
}
