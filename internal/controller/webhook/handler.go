package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"

	"aether.io/aether/internal/process/logkey"
)

// Path is the URL path of the webhook.
const Path = "/validate"

// Request limits. A stored object is at most 1.5 MiB, and an update review contains two. Bodies larger
// than smallBody wait for a slot, so large requests delay only each other. Validation holds up to
// three copies of a body, and parsing a spec takes up to sixty times its size, so an oversized spec is
// denied without being parsed.
const (
	maxBody     = 2*(3<<19) + 256<<10
	maxSpec     = 256 << 10 // same as the Kubernetes limit for annotations
	smallBody   = 64 << 10
	maxLarge    = 1            // large bodies in memory at once
	slotTimeout = deadline / 2 // how long a large body waits for a slot
	// maxConcurrent limits concurrent validations. Other requests wait until their caller gives up.
	maxConcurrent = 16
)

// handler serves admission reviews. Callers are not authenticated. Beyond what they sent, a response
// reveals only whether the release's MeshConfig causes a warning.
type handler struct {
	*Server
	large  chan struct{} // semaphore for large bodies
	active chan struct{} // semaphore for validations
}

// ServeHTTP answers one review.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, code, err := h.read(w, r)
	if err != nil {
		result := resultMalformed
		if code == http.StatusServiceUnavailable {
			result = resultBusy
		}
		h.reject(w, r, result, code, err)
		return
	}
	if len(body) > smallBody {
		defer func() { <-h.large }()
	}
	select {
	case h.active <- struct{}{}:
	case <-r.Context().Done():
		return // the client has disconnected
	}
	answer, result, err := func() ([]byte, string, error) {
		defer func() { <-h.active }()
		return h.validator.review(body)
	}()
	if err != nil {
		h.reject(w, r, result, http.StatusBadRequest, err)
		return
	}
	h.metrics.requests.WithLabelValues(result).Inc()
	w.Header().Set("Content-Type", "application/json")
	if h.stopping.Load() {
		w.Header().Set("Connection", "close")
	}
	_, _ = w.Write(answer) // fails only if the caller has gone
}

func (h *handler) reject(w http.ResponseWriter, r *http.Request, result string, code int, err error) {
	h.metrics.requests.WithLabelValues(result).Inc()
	h.log.Debug("rejected a webhook request without validating it", logkey.Addr, r.RemoteAddr, logkey.Reason, err)
	w.Header().Set("Connection", "close") // the rest of the body is not read
	http.Error(w, err.Error(), code)
}

// read returns the request body, or an HTTP status code and an error. A body larger than smallBody
// holds a slot in h.large, which the caller must release.
func (h *handler) read(w http.ResponseWriter, r *http.Request) (body []byte, code int, err error) {
	if r.URL.Path != Path {
		return nil, http.StatusNotFound, fmt.Errorf("unknown path; use %s", Path)
	}
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		return nil, http.StatusMethodNotAllowed, errors.New("want POST")
	}
	if media, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || media != "application/json" {
		return nil, http.StatusUnsupportedMediaType, errors.New("want application/json")
	}
	tooLarge := fmt.Errorf("the request body must be at most %d bytes", maxBody)
	if r.ContentLength > maxBody {
		return nil, http.StatusRequestEntityTooLarge, tooLarge
	}
	body, err = io.ReadAll(io.LimitReader(r.Body, smallBody+1))
	if err != nil {
		return nil, http.StatusBadRequest, fmt.Errorf("read the body: %w", err)
	}
	if len(body) <= smallBody {
		return body, 0, nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), slotTimeout)
	defer cancel()
	select {
	case h.large <- struct{}{}:
	case <-ctx.Done(): // timed out, or the caller has gone
		return nil, http.StatusServiceUnavailable, errors.New("too many large reviews at once")
	}
	whole := bytes.NewBuffer(make([]byte, 0, max(r.ContentLength, 2*smallBody)+bytes.MinRead)) // allocate once instead of growing
	whole.Write(body)
	_, err = whole.ReadFrom(io.LimitReader(r.Body, maxBody+1-int64(len(body))))
	body = whole.Bytes()
	switch {
	case err != nil:
		<-h.large
		return nil, http.StatusBadRequest, fmt.Errorf("read the body: %w", err)
	case len(body) > maxBody:
		<-h.large
		return nil, http.StatusRequestEntityTooLarge, tooLarge
	}
	return body, 0, nil
}
