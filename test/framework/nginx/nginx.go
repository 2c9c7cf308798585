// Package nginx runs nginx as a proxy without buffering, to compare Aether with it or to put it in front of Aether.
package nginx

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

// Mode selects the protocols.
type Mode int

// Values of Mode.
const (
	HTTP10 Mode = iota // toward the backend, which is the default of nginx
	HTTP11
	HTTP2 // from the client, and HTTP/1.1 toward the backend
	GRPC
	TCP
)

const streamModule = "/usr/lib/nginx/modules/ngx_stream_module.so"

// Config configures a proxy. All fields are required.
type Config struct {
	Mode    Mode
	Pod     *netns.Pod
	Listen  string // IP and port
	Backend string // likewise
}

// Start returns when nginx listens. It runs until the test ends.
func Start(t testing.TB, c Config) {
	t.Helper()
	program, err := exec.LookPath("nginx")
	if err == nil && c.Mode == TCP {
		_, err = os.Stat(streamModule)
	}
	if err != nil {
		t.Fatalf("install Debian's packages nginx and libnginx-mod-stream: %v", err)
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "nginx.conf")
	must.NoError(t, os.WriteFile(file, []byte(c.text()), 0o600))
	programs.Start(t, c.Pod.Command(t.Context(), program, "-p", dir, "-c", file, "-e", "stderr"))
	wait.ForContext(t, "nginx to listen", func(ctx context.Context) error {
		conn, err := c.Pod.DialContext(ctx, "tcp", c.Listen)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// text returns nginx.conf. The default buffers of 4 KiB would make the CPU the limit of a transfer.
func (c Config) text() string {
	const process = "daemon off; master_process off; user root; pid nginx.pid; events {}"
	listen, pass := c.Listen, "proxy_http_version 1.1; proxy_buffer_size 64k; proxy_buffers 4 64k; proxy_pass http://"
	switch c.Mode {
	case TCP:
		return fmt.Sprintf("load_module %s; %s stream { server { listen %s; proxy_buffer_size 64k; proxy_pass %s; } }", streamModule, process, listen, c.Backend)
	case HTTP10:
		listen += " sndbuf=32k" // on loopback, Linux would buffer megabytes for a slow client
		pass = "proxy_http_version 1.0; proxy_pass http://"
	case HTTP2:
		listen += " http2"
	case GRPC:
		listen, pass = listen+" http2", "grpc_buffer_size 64k; grpc_pass grpc://"
	}
	return fmt.Sprintf(`%s
http {
  client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
  access_log off; client_max_body_size 0; client_body_buffer_size 64k; send_timeout 5m;
  proxy_buffering off; proxy_request_buffering off; proxy_set_header Host $host;
  server { listen %s; location / { %s%s; } }
}`, process, listen, pass, c.Backend)
}
