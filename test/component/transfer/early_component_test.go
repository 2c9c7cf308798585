//go:build component && linux

package transfer_test

import (
	"bytes"
	"io"
	"net/http"
	"testing"

	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/testbed"
)

// Envoy ends an upload with its response. The manual promises an error for the backend, and buffering as the way out.
func TestABackendReadsAfterItsResponse(t *testing.T) {
	streamed := testbed.Route{Path: testbed.HTTPRoute, Backend: testbed.HTTP1}
	buffered := testbed.Route{Path: testbed.HTTPRoute, Backend: testbed.HTTP1, Policy: testbed.Buffering}
	ended := make(chan error, 1)
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		control := http.NewResponseController(w)
		_ = control.EnableFullDuplex()
		w.Header().Set("Content-Length", "0")
		w.WriteHeader(http.StatusAccepted)
		_ = control.Flush()
		_, err := io.Copy(io.Discard, r.Body)
		ended <- err
	})
	bed := testbed.Start(t, testbed.Config{
		Routes: []testbed.Route{streamed, buffered}, Serve: func(b testbed.Backend) { flood.Serve(t, b.Listener, handler) },
	})
	upload := func(r testbed.Route, body io.Reader) error {
		to := bed.Through(r)
		client := &http.Client{Transport: to.Transport(false), Timeout: exchangeTimeout}
		resp, err := client.Post(to.URL(), "text/plain", body)
		must.NoError(t, err)
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusAccepted {
			t.Fatalf("%s: got status %d", r, resp.StatusCode)
		}
		return <-ended
	}
	must.NoError(t, upload(buffered, bytes.NewReader(make([]byte, 900_000))))

	unfinished, writer := io.Pipe()
	defer writer.Close()
	err := upload(streamed, unfinished)
	if err == nil {
		t.Error("the backend took an unfinished upload for complete")
	}
}
