//go:build component

package backends_test

import (
	"bytes"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// The Gateway "known" has no parameters, and "web" asks for a keepalive time of 10 minutes.
func TestSilentBackends(t *testing.T) {
	t.Parallel()
	w := start(t, map[string]string{
		"gateways.yaml":   parameterized(),
		"parameters.yaml": parameters("backends: {tcpKeepalive: {idleSeconds: 570}}"),
	})
	w.client = &http.Client{} // only the proxy may end a request
	w.runScenarios(map[string]scenario{
		"HTTP1 request in transit":         lostInTransit("http"),
		"HTTP2 request in transit":         lostInTransit("h2c"),
		"HTTP1 request awaiting its reply": lostWhileWaiting("http"),
		"HTTP2 request awaiting its reply": lostWhileWaiting("h2c"),
	})
}

// post starts a request through a Gateway. The channel gets its status, or is closed after an error.
func (w *rig) post(gateway int, host string, body io.Reader) <-chan int {
	q := must.Get(http.NewRequestWithContext(w.t.Context(), http.MethodPost, w.url(gateway), body))(w.t)
	q.Host = host + ".example.com"
	status := make(chan int, 1)
	go func() {
		defer close(status)
		resp, err := w.client.Do(q)
		if err == nil {
			_ = resp.Body.Close()
			status <- resp.StatusCode
		}
	}()
	return status
}

// awaitStatus waits for less than the 90 s of the user timeout.
func awaitStatus(t *testing.T, status <-chan int, want int) {
	t.Helper()
	select {
	case got := <-status:
		if got != want {
			t.Errorf("got status %d, want %d", got, want)
		}
	case <-time.After(wait.DefaultTimeout):
		t.Fatalf("got no response, want status %d", want)
	}
}

func lostInTransit(protocol string) scenario {
	return func(t *testing.T, w *rig) {
		name, lost := "transit-"+protocol, startPod(t, countBody)
		w.apply(name, application(name, protocol, "", lost.port))
		body, upload := io.Pipe()
		defer upload.Close()
		status := w.post(otherPort, name, body)
		must.Get(io.WriteString(upload, "first"))(t)
		wait.Until(t, "the request has arrived", func() bool { return lost.requests.Load() == 1 })

		lost.dropPackets(t, true)
		must.Get(io.WriteString(upload, "never acknowledged"))(t)
		must.NoError(t, upload.Close())
		awaitStatus(t, status, 503)
	}
}

// lostWhileWaiting also has a backend that is alive, but reads nothing until the other one was given up.
func lostWhileWaiting(protocol string) scenario {
	return func(t *testing.T, w *rig) {
		var arrived atomic.Int32
		resume := make(chan struct{})
		pause := func(_ http.ResponseWriter, q *http.Request) {
			arrived.Add(1)
			select {
			case <-resume:
				_, _ = io.Copy(io.Discard, q.Body)
			case <-t.Context().Done():
			}
		}
		name, lost := "waiting-"+protocol, startPod(t, pause)
		w.apply(name, application(name, protocol, "", lost.port)+application(name+"-paused", protocol, "", startPod(t, pause).port))
		paused := w.post(otherPort, name+"-paused", bytes.NewReader(make([]byte, 16<<20)))
		patient := w.post(port, name, nil)
		byDefault := w.post(otherPort, name, nil)
		wait.Until(t, "all requests have arrived", func() bool { return arrived.Load() == 3 })

		lost.dropPackets(t, true)
		awaitStatus(t, byDefault, 503)
		lost.dropPackets(t, false)
		close(resume)
		awaitStatus(t, patient, 200)
		awaitStatus(t, paused, 200)
	}
}
