// Package chromium drives a headless Chromium through chromedriver, with the WebDriver protocol. Both programs must
// be in PATH. The browser resolves only the names under .test, all to the loopback address, and accepts every certificate.
package chromium

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"testing"
	"time"

	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const timeout = 2 * time.Minute

// Browser is one window with a new profile.
type Browser struct {
	t   *testing.T
	url string // of the WebDriver session
}

// Start starts a browser that runs until the test ends.
func Start(t *testing.T) *Browser {
	t.Helper()
	args := []string{
		"--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
		"--disable-sync", "--disable-dev-shm-usage", "--no-proxy-server", "--ignore-certificate-errors",
		"--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND",
	}
	if os.Geteuid() == 0 { // Chromium has no sandbox for root
		args = append(args, "--no-sandbox")
	}
	port := freeport.One(t)
	programs.Start(t, exec.Command("chromedriver", fmt.Sprint("--port=", port)))
	driver := fmt.Sprint("http://127.0.0.1:", port)
	wait.For(t, "chromedriver listens", func() error {
		_, err := call[struct{}](http.MethodGet, driver+"/status", nil)
		return err
	})
	capabilities := fmt.Appendf(nil, `{"capabilities": {"alwaysMatch": {"goog:chromeOptions": {"binary": %q, "args": %s}}}}`,
		must.Get(exec.LookPath("chromium"))(t), must.Get(json.Marshal(args))(t))
	session := must.Get(call[struct{ SessionID string }](http.MethodPost, driver+"/session", capabilities))(t)
	b := &Browser{t, driver + "/session/" + session.SessionID}
	t.Cleanup(func() { _, _ = call[struct{}](http.MethodDelete, b.url, nil) }) // removes the profile
	return b
}

func call[T any](method, url string, body []byte) (value T, err error) {
	req, err := http.NewRequest(method, url, bytes.NewReader(body))
	if err != nil {
		return value, err
	}
	resp, err := (&http.Client{Timeout: timeout}).Do(req)
	if err != nil {
		return value, err
	}
	defer resp.Body.Close()
	var answer struct{ Value json.RawMessage }
	if err := json.NewDecoder(resp.Body).Decode(&answer); err != nil {
		return value, err
	}
	if resp.StatusCode != http.StatusOK {
		return value, fmt.Errorf("%s %s: %.500s", method, url, answer.Value)
	}
	err = json.Unmarshal(answer.Value, &value)
	return value, err
}

// Open loads a page.
func (b *Browser) Open(url string) {
	b.t.Helper()
	must.Get(call[struct{}](http.MethodPost, b.url+"/url", fmt.Appendf(nil, `{"url": %q}`, url)))(b.t)
}

// Eval returns the value of a JavaScript expression as text. It waits for a promise.
func (b *Browser) Eval(expression string) (string, error) {
	return call[string](http.MethodPost, b.url+"/execute/sync", fmt.Appendf(nil, `{"script": %q, "args": []}`, "return Promise.resolve("+expression+").then(String)"))
}

// Await waits until the page's URL, a line break and its text together contain want.
func (b *Browser) Await(want string) {
	b.t.Helper()
	wait.Contains(b.t, want, func() string {
		return fmt.Sprint(b.Eval(`location.href + "\n" + document.body.innerText`))
	}, wait.Timeout(timeout))
}

// Enter is the key that submits a form.
const Enter = "\ue007"

// Type sends keys to the element with a CSS selector.
func (b *Browser) Type(selector, keys string) {
	b.t.Helper()
	found := must.Get(call[map[string]string](http.MethodPost, b.url+"/element", fmt.Appendf(nil, `{"using": "css selector", "value": %q}`, selector)))(b.t)
	for _, id := range found { // it has one member
		must.Get(call[struct{}](http.MethodPost, b.url+"/element/"+id+"/value", fmt.Appendf(nil, `{"text": %q}`, keys)))(b.t)
	}
}
