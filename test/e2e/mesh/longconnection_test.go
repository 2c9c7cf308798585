//go:build cluster

package mesh_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/reflection"
	reflectionv1 "google.golang.org/grpc/reflection/grpc_reflection_v1"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/traffic"
	"aether.io/aether/test/framework/wait"
)

// exchange sends a message on an open connection and reads the answer. It never reconnects.
type exchange func() error

// exchanges holds open connections by description.
type exchanges map[string]exchange

func (e exchange) try() error {
	result := make(chan error, 1)
	go func() { result <- e() }()
	select {
	case err := <-result:
		return err
	case <-time.After(time.Minute):
		return os.ErrDeadlineExceeded
	}
}

func (r rig) expectOpen(all ...exchanges) {
	r.Helper()
	for _, c := range all {
		for name, e := range c {
			if err := e.try(); err != nil {
				r.Fatalf("%s: %v", name, err)
			}
		}
	}
}

func (r rig) expectCut(c exchanges) {
	r.Helper()
	for name, e := range c {
		if err := e.try(); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			r.Fatalf("%s was not closed (error: %v)", name, err)
		}
	}
}

// openTransaction starts psql in a pod. Each exchange checks that the same transaction is still open.
func (r rig) openTransaction(pod, host string) exchange {
	r.Helper()
	r.awaitOutput(pod, psql(host, "select 'up' || 'ward'"), "upward")
	kubeconfig := r.Cluster.Kubeconfig()
	cmd := exec.CommandContext(r.Context(), filepath.Join(filepath.Dir(kubeconfig), "kubectl"), "--kubeconfig="+kubeconfig,
		"--namespace="+r.Namespace, "exec", "--stdin", pod, "--", "psql", "-h", host, "-U", "postgres", "-Atq")
	in, out := must.Get(cmd.StdinPipe())(r), bufio.NewReader(must.Get(cmd.StdoutPipe())(r))
	must.NoError(r, cmd.Start())
	r.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
	const query = "select pg_backend_pid(), txid_current();"
	must.Get(fmt.Fprintln(in, "begin;", query))(r)
	first := must.Get(out.ReadString('\n'))(r)
	return func() error {
		if _, err := fmt.Fprintln(in, query); err != nil {
			return err
		}
		got, err := out.ReadString('\n')
		return errors.Join(err, wait.Expect(got == first, "the process and transaction are %q, want %q", got, first))
	}
}

// serveGRPC runs a gRPC server inside a pod. Its reflection service has a bidirectional stream.
func (r rig) serveGRPC(pod, address string) {
	r.Helper()
	server, listener := grpc.NewServer(), r.ListenIn(pod, address)
	reflection.Register(server)
	go func() { _ = server.Serve(listener) }()
	r.Cleanup(server.Stop)
}

func (r rig) openGRPCStream(dial traffic.Dial, address string) exchange {
	r.Helper()
	inPod := func(ctx context.Context, to string) (net.Conn, error) { return dial(ctx, "tcp", to) }
	conn := must.Get(grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDisableRetry(), grpc.WithContextDialer(inPod)))(r)
	r.Cleanup(func() { _ = conn.Close() })
	stream := must.Get(reflectionv1.NewServerReflectionClient(conn).ServerReflectionInfo(r.Context()))(r)
	return func() error {
		err := stream.Send(&reflectionv1.ServerReflectionRequest{MessageRequest: &reflectionv1.ServerReflectionRequest_ListServices{}})
		if err != nil {
			return err
		}
		_, err = stream.Recv()
		return err
	}
}

func (r rig) openWebSocket(dial traffic.Dial, address, host string) exchange {
	r.Helper()
	conn := must.Get(dial(r.Context(), "tcp", address))(r)
	r.Cleanup(func() { _ = conn.Close() })
	reader := bufio.NewReader(conn)
	resp, err := echo.Upgrade(conn, reader, "GET / HTTP/1.1\r\nhost: "+host+"\r\n")
	must.NoError(r, err)
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusSwitchingProtocols {
		r.Fatalf("the WebSocket to %s got %s", address, resp.Status)
	}
	must.Get(echo.ReadText(reader))(r) // describes the request
	return func() error {
		if err := echo.WriteText(conn, "hello", true); err != nil {
			return err
		}
		got, err := echo.ReadText(reader)
		return errors.Join(err, wait.Expect(got == "hello", "the server echoed %q", got))
	}
}
