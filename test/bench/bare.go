package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"aether.io/aether/test/framework/freeport"
)

// minimalEnvoy is a hand-written configuration for the measured routes. Every setting that it omits has
// Envoy's default. The arguments are the ports of the listener and of the backend.
const minimalEnvoy = `static_resources:
  listeners:
  - address: {socket_address: {address: 127.0.0.1, port_value: %d}}
    filter_chains:
    - filters:
      - name: envoy.filters.network.http_connection_manager
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
          stat_prefix: web
          route_config:
            virtual_hosts:
            - name: r0
              domains: [r0.example.com, "*.wild.example.com"]
              routes:
              - {match: {prefix: /}, route: {cluster: s0}}
            - name: partial
              domains: [b.wild.example.com]
              routes:
              - {match: {path_separated_prefix: /other}, route: {cluster: s0}}
              - {match: {prefix: /}, route: {cluster: s0}}
          http_filters:
          - name: envoy.filters.http.router
            typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router}
  clusters:
  - name: s0
    load_assignment:
      cluster_name: s0
      endpoints:
      - lb_endpoints:
        - endpoint: {address: {socket_address: {address: 127.0.0.1, port_value: %d}}}
`

// bareNginx is the equivalent of minimalEnvoy, and takes the same arguments. It departs from nginx's defaults
// to do what Envoy does by default: it gives each worker its own socket, keeps backend connections open,
// forwards the Host header and writes no access log. Its paths are relative to nginx's prefix.
const bareNginx = `daemon off;
worker_processes 2;
pid nginx.pid;
events {}
http {
  access_log off;
  client_body_temp_path temp;
  proxy_temp_path temp;
  fastcgi_temp_path temp;
  scgi_temp_path temp;
  uwsgi_temp_path temp;
  proxy_http_version 1.1;
  proxy_set_header Connection "";
  proxy_set_header Host $host;
  upstream s0 {
    server 127.0.0.1:%[2]d;
    keepalive 32;
    keepalive_requests 1000000;
  }
  server {
    listen 127.0.0.1:%[1]d reuseport;
    server_name r0.example.com *.wild.example.com;
    location / { proxy_pass http://s0; }
  }
  server {
    listen 127.0.0.1:%[1]d;
    server_name b.wild.example.com;
    location /other/ { proxy_pass http://s0; }
    location / { proxy_pass http://s0; }
  }
}
`

// bareProxy is a proxy with a static configuration and as many workers as the Envoy of a standalone instance.
type bareProxy struct {
	config  string // minimalEnvoy or bareNginx
	command func(config, log string) *exec.Cmd
}

func envoyBaseline(program string) bareProxy {
	return bareProxy{minimalEnvoy, func(config, log string) *exec.Cmd {
		return exec.Command(program, "--config-path", config, "--log-path", log, "--concurrency", "2", "--disable-hot-restart")
	}}
}

func nginxBaseline(program string) bareProxy {
	return bareProxy{bareNginx, func(config, log string) *exec.Cmd {
		return exec.Command(program, "-p", filepath.Dir(config), "-c", config, "-e", log)
	}}
}

// checkNginx returns an error that explains how to get nginx, if the program is missing.
func checkNginx(program string) error {
	if _, err := exec.LookPath(program); err != nil {
		return fmt.Errorf("the proxy benchmark needs nginx: %w. On Debian, run `apt-get download nginx && dpkg -x nginx_*.deb DIR`, "+
			"and pass -nginx DIR/usr/sbin/nginx", err)
	}
	return nil
}

// run calls use while the proxy forwards a loopback port to the backend.
func (b bareProxy) run(ctx context.Context, backend int, use func(runningProxy) error) error {
	work, err := os.MkdirTemp("", "aether-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	port, err := freeport.Range(1)
	if err != nil {
		return err
	}
	// Envoy selects its parser by the extension, and nginx ignores it.
	config, log := filepath.Join(work, "config.yaml"), filepath.Join(work, "log")
	if err := os.WriteFile(config, fmt.Appendf(nil, b.config, port, backend), 0o600); err != nil {
		return err
	}
	cmd := b.command(config, log)
	cmd.Stderr = os.Stderr
	// SIGKILL would leave nginx's workers running.
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	if err := cmd.Start(); err != nil {
		return err
	}
	defer func() { _ = cmd.Process.Signal(syscall.SIGTERM); _ = cmd.Wait() }()
	p := runningProxy{port: port, pid: cmd.Process.Pid, logs: func() string { text, _ := os.ReadFile(log); return string(text) }}
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	if _, err := await(ctx, client, port, host(0), time.Now(), map[int]int{}); err != nil {
		return fmt.Errorf("start %s: %w\n%s", cmd.Path, err, p.logs())
	}
	return use(p)
}
