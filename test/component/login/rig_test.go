//go:build component && long

// Package login_test logs Chromium in at Keycloak, through an AuthPolicy and through oauth2-proxy.
package login_test

import (
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"text/template"
	"time"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

// rig holds the values for the templates in testdata.
type rig struct {
	Gateway          int
	Services         map[string]int // ports
	Certificate, Key []byte
	Groups           []string
}

// application allows 8 KiB of cookies, like many servers.
func application(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	switch {
	case r.URL.Path == "/token-id":
		fmt.Fprint(w, r.Header.Get("X-Token-Id"))
	case r.Header.Get("X-Email") != "" && len(r.Header.Get("Cookie")) > 8<<10:
		http.Error(w, "too many cookies", http.StatusBadRequest)
	default:
		fmt.Fprint(w, "Hello, ", r.Header.Get("X-Email"), r.Header.Get("X-Auth-Request-Email"))
	}
}

func newRig(t *testing.T) *rig {
	t.Helper()
	needed := map[string]string{"chromium": "chromium", "chromedriver": "chromium-driver", "java": "default-jre-headless", "mvn": "maven"}
	if err := cluster.InstallCommands(t.Context(), needed, t.Output()); err != nil {
		t.Fatal(err)
	}
	app := must.Get(echo.Start(t.Context(), echo.Config{Handler: http.HandlerFunc(application)}))(t)
	t.Cleanup(app.Close)
	pair, first := keypair.New(t, &x509.Certificate{DNSNames: []string{"*.example.test"}}, keypair.Authority(t, "test", nil)), must.Get(freeport.Range(3))(t)
	r := &rig{Gateway: first, Services: map[string]int{"app": app.Port, "keycloak": first + 1, "oauth2-proxy": first + 2}, Certificate: pair.CertPEM(), Key: pair.KeyPEM(t)}
	for range 119 {
		r.Groups = append(r.Groups, "team-"+rand.Text())
	}
	cache := must.Get(build.Cache())(t)
	r.startKeycloak(t, cache)
	r.startOAuth2Proxy(t, cache)

	dir := t.TempDir()
	r.render(t, "manifests.tmpl", filepath.Join(dir, "manifests.yaml"))
	in := must.Get(instance.Start(t.Context(), instance.Config{
		Aetherctl: programs.Path(t, "aetherctl"), Envoy: programs.Envoy(t), Dir: dir, StateDir: filepath.Join(t.TempDir(), "state"),
	}))(t)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(in.Dump())
		}
		if err := in.Stop(); err != nil {
			t.Error(err)
		}
	})
	return r
}

func (r *rig) url(name, path string) string {
	return fmt.Sprintf("https://%s.example.test:%d%s", name, r.Gateway, path)
}

func (r *rig) render(t *testing.T, name, to string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		t.Fatal(err)
	}
	file := must.Get(os.Create(to))(t)
	defer file.Close()
	if err := must.Get(template.ParseFiles(filepath.Join("testdata", name)))(t).Execute(file, r); err != nil {
		t.Fatal(err)
	}
}

func (r *rig) awaitService(t *testing.T, name, path string) {
	t.Helper()
	wait.For(t, name+" is ready", func() error {
		resp, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d%s", r.Services[name], path))
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		return wait.Expect(resp.StatusCode == http.StatusOK, "got %s", resp.Status)
	}, wait.Timeout(8*time.Minute), wait.Pause(time.Second))
}

func (r *rig) startKeycloak(t *testing.T, cache string) {
	t.Helper()
	dir := t.TempDir()
	if err := build.Keycloak(t.Context(), cache, dir); err != nil {
		t.Fatal(err)
	}
	r.render(t, "realm.tmpl", filepath.Join(dir, "data/import/shop-realm.json"))
	cmd := exec.Command(filepath.Join(dir, "bin/kc.sh"), "start-dev", "--import-realm", "--http-host=127.0.0.1",
		fmt.Sprint("--http-port=", r.Services["keycloak"]), "--hostname="+r.url("login", ""), "--proxy-headers=xforwarded")
	cmd.Env = append(os.Environ(), "JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1") // starts faster
	programs.Start(t, cmd)
	r.awaitService(t, "keycloak", "/realms/shop")
}

// startOAuth2Proxy runs it as for ingress-nginx: without an upstream, so that it only answers checks.
func (r *rig) startOAuth2Proxy(t *testing.T, cache string) {
	t.Helper()
	const endpoints = "/realms/shop/protocol/openid-connect/"
	internal := fmt.Sprint("http://127.0.0.1:", r.Services["keycloak"], endpoints)
	programs.Start(t, exec.Command(must.Get(build.OAuth2Proxy(t.Context(), cache, t.Output()))(t),
		fmt.Sprint("--http-address=127.0.0.1:", r.Services["oauth2-proxy"]), "--upstream=file:///dev/null", "--reverse-proxy", "--set-xauthrequest",
		"--email-domain=*", "--cookie-secret=an-example-secret-with-32-bytes!", "--cookie-refresh=5s",
		"--provider=oidc", "--client-id=shop", "--client-secret=example+client/secret=", "--code-challenge-method=S256",
		"--skip-oidc-discovery", "--oidc-issuer-url="+r.url("login", "/realms/shop"),
		"--login-url="+r.url("login", endpoints+"auth"), "--redeem-url="+internal+"token", "--oidc-jwks-url="+internal+"certs"))
	r.awaitService(t, "oauth2-proxy", "/ping")
}
