package budget

import (
	"context"
	"errors"
	"slices"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/proxy/envoyadmin"
)

// closeInKernel returns the number of sockets that it closed. It works while Envoy's workers are busy.
func closeInKernel(sockets []socket) (closed int, err error) {
	byPod := map[*Pod][]sockdiag.Socket{}
	for i := range sockets {
		byPod[sockets[i].pod] = append(byPod[sockets[i].pod], sockets[i].Socket)
	}
	for pod, list := range byPod {
		n, closeErr := sockdiag.Close(pod.Netns, list)
		closed += n
		if closeErr != nil && !errors.Is(closeErr, netns.ErrGone) {
			err = closeErr
		}
	}
	return closed, err
}

// closeInEnvoy replaces closeInKernel on a kernel without CONFIG_INET_DIAG_DESTROY. Envoy lists only the sockets that
// carry data, so idle connections stay open.
func closeInEnvoy(ctx context.Context, envoy envoyadmin.SocketClient, sockets []socket) (closed int, err error) {
	chosen := map[uint64]bool{}
	for i := range sockets {
		chosen[sockets[i].Cookie()] = true
	}
	list, err := envoy.List(ctx)
	if err != nil {
		return 0, err
	}
	return envoy.Abort(ctx, slices.DeleteFunc(list.Sockets, func(s envoyadmin.Socket) bool { return !chosen[s.Cookie] }))
}
