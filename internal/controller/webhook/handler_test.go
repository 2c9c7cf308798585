package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"

	configv1 "aether.io/aether/api/config/v1"
)

func body(t testing.TB, r *admissionv1.AdmissionReview) string {
	t.Helper()
	text, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// A request that is not a MeshConfig review gets an HTTP error instead of an admission response.
func TestMalformedRequestsAreRejected(t *testing.T) {
	good := review("CREATE", meshConfigJSON("shop", "default", "{}"), nil)
	change := func(f func(*admissionv1.AdmissionReview)) string {
		r := good.DeepCopy()
		f(r)
		return body(t, r)
	}
	deep := strings.Repeat(`{"a":`, 20000) + "1" + strings.Repeat("}", 20000)
	r := start(t, Config{System: on})
	for name, tc := range map[string]struct {
		body, want string
		code       int
	}{
		"nothing":                     {"", "read AdmissionReview", 400},
		"no JSON":                     {"apiVersion: v1", "read AdmissionReview", 400},
		"truncated review":            {body(t, good)[:100], "read AdmissionReview", 400},
		"two reviews":                 {body(t, good) + body(t, good), "read AdmissionReview", 400},
		"a list":                      {"[]", "read AdmissionReview", 400},
		"null":                        {"null", "want admission.k8s.io/v1 AdmissionReview", 400},
		"another version":             {change(func(r *admissionv1.AdmissionReview) { r.APIVersion = "admission.k8s.io/v1beta1" }), "want admission.k8s.io/v1 AdmissionReview", 400},
		"another kind":                {change(func(r *admissionv1.AdmissionReview) { r.Kind = "TokenReview" }), `got "admission.k8s.io/v1" "TokenReview"`, 400},
		"no request":                  {change(func(r *admissionv1.AdmissionReview) { r.Request = nil }), "no request", 400},
		"no uid":                      {change(func(r *admissionv1.AdmissionReview) { r.Request.UID = "" }), "without uid", 400},
		"request for another kind":    {change(func(r *admissionv1.AdmissionReview) { r.Request.Kind.Kind = "Gateway" }), `"Gateway"`, 400},
		"request for another version": {change(func(r *admissionv1.AdmissionReview) { r.Request.Kind.Version = "v2" }), `"v2"`, 400},
		"no object":                   {change(func(r *admissionv1.AdmissionReview) { r.Request.Object.Raw = nil }), `"CREATE" without an object`, 400},
		"object of another kind": {change(func(r *admissionv1.AdmissionReview) {
			r.Request.Object.Raw = []byte(`{"apiVersion":"v1","kind":"Pod"}`)
		}), `got "v1" "Pod"`, 400},
		"a deeply nested object":         {strings.Replace(body(t, good), `"spec":{}`, `"spec":`+deep, 1), "exceeded max depth", 400},
		"invalid JSON at the size limit": {strings.Repeat("x", maxBody), "read AdmissionReview", 400},
		"larger":                         {strings.Repeat("x", maxBody+1), "at most 3407872 bytes", 413},
	} {
		t.Run(name, func(t *testing.T) {
			if code, text := r.post(strings.NewReader(tc.body)); code != tc.code || !strings.Contains(text, tc.want) {
				t.Errorf("%d %s, want %d %s", code, text, tc.code, tc.want)
			}
		})
	}
	t.Run("larger, in chunks", func(t *testing.T) {
		if code, text := r.post(io.MultiReader(strings.NewReader(strings.Repeat("x", maxBody+1)))); code != 413 {
			t.Errorf("%d %s", code, text)
		}
	})
	for name, tc := range map[string]struct {
		method, path, media string
		code                int
	}{
		"GET":               {"GET", Path, "application/json", 405},
		"another path":      {"POST", "/mutate", "application/json", 404},
		"YAML":              {"POST", Path, "application/yaml", 415},
		"without a type":    {"POST", Path, "", 415},
		"JSON with charset": {"POST", Path, "application/json; charset=utf-8", 200},
	} {
		t.Run(name, func(t *testing.T) {
			req, err := http.NewRequestWithContext(t.Context(), tc.method, "https://"+r.address+tc.path, strings.NewReader(body(t, good)))
			if err != nil {
				t.Fatal(err)
			}
			if tc.media != "" {
				req.Header.Set("Content-Type", tc.media)
			}
			if code, text := r.send(req); code != tc.code {
				t.Errorf("%d %s", code, text)
			}
		})
	}
	if n := r.count(resultMalformed); n != 22 {
		t.Errorf("counted %v malformed requests, want 22", n)
	}
	if got := r.ask(good); !got.Allowed {
		t.Error("a valid review was denied after the malformed ones")
	}
}

func TestLargeReviewIsValidated(t *testing.T) {
	r := start(t, Config{System: on})
	padding := strings.Repeat("x", 1<<20)
	for range maxLarge + 2 { // each request must release its slot
		old := meshConfigJSON("shop", "default", "{}")
		old = bytes.Replace(old, []byte(`"metadata":{`), fmt.Appendf(nil, `"metadata":{"padding":%q,`, padding), 1)
		got := r.ask(review("UPDATE", bytes.Replace(old, []byte(`"spec":{}`), []byte(`"spec":{"proxy":{"traceSampleRate":2}}`), 1), old))
		if got.Allowed || !strings.Contains(got.Result.Message, "spec.proxy.traceSampleRate") {
			t.Fatalf("%+v", got)
		}
	}
}

// Validation uses a multiple of the request size, and callers are not authenticated.
func TestConcurrentValidationsAreLimited(t *testing.T) {
	begun, goOn := make(chan struct{}, 4*maxConcurrent), make(chan struct{})
	var now, most atomic.Int32
	r := start(t, Config{System: on, Release: func() *configv1.MeshConfig {
		if n := now.Add(1); n > most.Load() {
			most.Store(n)
		}
		begun <- struct{}{}
		<-goOn
		now.Add(-1)
		return nil
	}})
	text := body(t, review("CREATE", meshConfigJSON("shop", "default", "{}"), nil))
	var asking sync.WaitGroup
	for range 4 * maxConcurrent {
		asking.Go(func() {
			if code, answer := r.post(strings.NewReader(text)); code != http.StatusOK {
				t.Errorf("%d %s", code, answer)
			}
		})
	}
	for range maxConcurrent {
		<-begun
	}
	for range 4 * maxConcurrent { // release one validation at a time
		goOn <- struct{}{}
	}
	asking.Wait()
	if most.Load() != maxConcurrent {
		t.Errorf("%d concurrent validations, want %d", most.Load(), maxConcurrent)
	}
}

// dial opens a raw TLS connection to the server.
func (r *rig) dial() net.Conn {
	r.Helper()
	d := tls.Dialer{NetDialer: &net.Dialer{Timeout: testTimeout}, Config: &tls.Config{InsecureSkipVerify: true}}
	c, err := d.DialContext(r.Context(), "tcp", r.address)
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() { _ = c.Close() })
	if err := c.SetDeadline(time.Now().Add(testTimeout)); err != nil {
		r.Fatal(err)
	}
	return c
}

// Clients that never finish sending a body are disconnected, and do not delay ordinary reviews.
func TestSlowBodiesDoNotBlockOtherReviews(t *testing.T) {
	r := start(t, Config{System: on})
	var slow []net.Conn
	for i := range 4 * maxLarge {
		c := r.dial()
		text := "{"
		if i%2 == 0 {
			text = strings.Repeat("x", smallBody+1)
		}
		if _, err := fmt.Fprintf(c, "POST %s HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", Path, maxBody, text); err != nil {
			t.Fatal(err)
		}
		slow = append(slow, c)
	}
	if got := r.ask(review("CREATE", meshConfigJSON("shop", "default", "{}"), nil)); !got.Allowed {
		t.Error("denied")
	}
	for _, c := range slow {
		if _, err := io.Copy(io.Discard, c); err != nil { // until it is closed
			if timeout, is := errors.AsType[net.Error](err); is && timeout.Timeout() {
				t.Fatal("the server did not close a stalled connection")
			}
		}
	}
	if n := r.count(resultBusy); n == 0 {
		t.Error("no large request timed out waiting for a slot")
	}
	if got := r.ask(review("CREATE", meshConfigJSON("shop", "default", fmt.Sprintf(`{"padding":%q}`, strings.Repeat("x", 2*smallBody))), nil)); !got.Allowed {
		t.Error("a large review is denied afterwards")
	}
}

func TestOldTLSIsRejected(t *testing.T) {
	r := start(t, Config{System: on})
	d := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12}}
	if c, err := d.DialContext(t.Context(), "tcp", r.address); err == nil {
		_ = c.Close()
		t.Error("the server accepted TLS 1.2")
	}
	var plain net.Dialer
	c, err := plain.DialContext(t.Context(), "tcp", r.address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := fmt.Fprintf(c, "POST %s HTTP/1.1\r\nHost: x\r\n\r\n", Path); err != nil {
		t.Fatal(err)
	}
	text, _ := io.ReadAll(c)
	if !bytes.HasPrefix(text, []byte("HTTP/1.0 400")) {
		t.Errorf("response to a plaintext request: %q", text)
	}
}

// During shutdown the server answers in-flight reviews, and new ones from clients that have not
// noticed yet.
func TestShutdownLosesNoReview(t *testing.T) {
	r := startLingering(t, Config{System: on}, time.Second)
	text := body(t, review("CREATE", meshConfigJSON("shop", "default", "{}"), nil))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	stopping := make(chan struct{})
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() { // until the server sends Connection: close
			for ctx.Err() == nil {
				req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+r.address+Path, strings.NewReader(text))
				if err != nil {
					t.Error(err)
					return
				}
				req.Header.Set("Content-Type", "application/json")
				resp, err := r.client.Do(req)
				if err != nil {
					t.Errorf("a review is lost: %v", err)
					return
				}
				_, _ = io.Copy(io.Discard, resp.Body)
				_ = resp.Body.Close()
				if resp.Close {
					return
				}
			}
		})
	}
	wg.Go(func() { close(stopping); r.stop() })
	<-stopping
	wg.Wait()
	if err := r.CheckListening(); err == nil {
		t.Error("CheckListening succeeds after shutdown")
	}
}
