// Package chromium drives a headless Chromium through chromedriver, with the WebDriver protocol. Both programs must
// be in PATH. The browser reaches only 127.0.0.1, to which it resolves the names under .test, and accepts every certificate.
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
	t   testing.TB
	url string // of the WebDriver session
}

// Start starts a browser that runs until the test ends.
func Start(t testing.TB) *Browser {
	t.Helper()
	args := []string{
		"--headless", "--hide-scrollbars", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
		"--disable-sync", "--disable-dev-shm-usage", "--no-proxy-server", "--ignore-certificate-errors",
		"--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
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
	capabilities := fmt.Appendf(nil, `{"capabilities": {"alwaysMatch": {"goog:loggingPrefs": {"browser": "SEVERE"}, "goog:chromeOptions": {"binary": %q, "args": %s}}}}`,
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

// post sends a command of the session, and fails the test if it fails.
func post[T, P any](b *Browser, path string, parameters P) T {
	b.t.Helper()
	return must.Get(call[T](http.MethodPost, b.url+path, must.Get(json.Marshal(parameters))(b.t)))(b.t)
}

// Open loads a page.
func (b *Browser) Open(url string) {
	b.t.Helper()
	post[struct{}](b, "/url", map[string]string{"url": url})
}

// Eval returns the value of a JavaScript expression as text. It waits for a promise.
func (b *Browser) Eval(expression string) (string, error) {
	script := must.Get(json.Marshal("return Promise.resolve(" + expression + ").then(String)"))(b.t)
	return call[string](http.MethodPost, b.url+"/execute/sync", fmt.Appendf(nil, `{"script": %s, "args": []}`, script))
}

// Text returns the page's URL, a line break and its text.
func (b *Browser) Text() string {
	return fmt.Sprint(b.Eval(`location.href + "\n" + document.body.innerText`))
}

// Await waits until Text contains want.
func (b *Browser) Await(want string) {
	b.t.Helper()
	wait.Contains(b.t, want, b.Text, wait.Timeout(timeout))
}

// Keys that have no character.
const (
	Enter = "\ue007"
	Tab   = "\ue004"
)

// element returns the path of the first element with a CSS selector.
func (b *Browser) element(selector string) (path string) {
	b.t.Helper()
	for _, id := range post[map[string]string](b, "/element", map[string]string{"using": "css selector", "value": selector}) { // it has one member
		path = "/element/" + id
	}
	return path
}

// Type sends keys to the element with a CSS selector.
func (b *Browser) Type(selector, keys string) {
	b.t.Helper()
	post[struct{}](b, b.element(selector)+"/value", map[string]string{"text": keys})
}

// Click clicks the element with a CSS selector.
func (b *Browser) Click(selector string) {
	b.t.Helper()
	post[struct{}](b, b.element(selector)+"/click", struct{}{})
}

// Press sends keys to the element that has the focus at each moment.
func (b *Browser) Press(keys string) {
	b.t.Helper()
	var actions []map[string]string
	for _, key := range keys {
		actions = append(actions, map[string]string{"type": "keyDown", "value": string(key)}, map[string]string{"type": "keyUp", "value": string(key)})
	}
	post[struct{}](b, "/actions", json.RawMessage(fmt.Sprintf(`{"actions": [{"type": "key", "id": "keys", "actions": %s}]}`, must.Get(json.Marshal(actions))(b.t))))
}

// Resize sets the size of the viewport in CSS pixels, and the number of device pixels for each.
func (b *Browser) Resize(width, height int, scale float64) {
	b.t.Helper()
	post[struct{}](b, "/goog/cdp/execute", json.RawMessage(fmt.Sprintf(
		`{"cmd": "Emulation.setDeviceMetricsOverride", "params": {"width": %d, "height": %d, "deviceScaleFactor": %g, "mobile": false}}`, width, height, scale)))
}

// Screenshot returns the viewport as a PNG image.
func (b *Browser) Screenshot() []byte {
	b.t.Helper()
	return must.Get(call[[]byte](http.MethodGet, b.url+"/screenshot", nil))(b.t)
}

// Errors returns the errors in the browser's console since the last call. They include blocked and failed requests.
func (b *Browser) Errors() (messages []string) {
	b.t.Helper()
	for _, entry := range post[[]struct{ Message string }](b, "/se/log", map[string]string{"type": "browser"}) {
		messages = append(messages, entry.Message)
	}
	return messages
}
