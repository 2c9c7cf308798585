//go:build component && long

package transfer_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/framework/bulk"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/testbed"
)

// realClient copies a response to a writer, whose pace it follows.
type realClient struct {
	protocol    testbed.Protocol
	behindNginx bool
	download    func(ctx context.Context, from testbed.Target, size int64, to io.Writer) error
}

// realClients returns the clients by name.
func realClients(t *testing.T) map[string]realClient {
	for program, name := range cluster.ClientPackages() {
		_, err := exec.LookPath(program)
		if err != nil {
			t.Fatalf(`this test needs %s: run "make client-programs", or install Debian's package %s`, program, name)
		}
	}
	classes := t.TempDir()
	javac := exec.CommandContext(t.Context(), "javac", "-d", classes, "testdata/clients/Download.java")
	javac.Stderr = t.Output()
	must.NoError(t, javac.Run())

	const (
		curl = "curl --disable --silent --show-error --fail --header Host:$host $url "
		wget = "wget --no-config --no-verbose --tries=1 --output-document=- --header=Host:$host $url "
	)
	proxied := clientProgram(testbed.HTTP1, wget)
	proxied.behindNginx = true
	clients := map[string]realClient{
		"curl HTTP2":        clientProgram(testbed.H2C, curl+"--http2-prior-knowledge"),
		"urllib":            clientProgram(testbed.HTTP1, "python3 testdata/clients/download.py $url $host"),
		"grpc-go":           clientOfGRPC(),
		"wget behind nginx": proxied,
	}
	for _, connection := range []string{"keep-alive", "close"} {
		for name, command := range map[string]string{
			"curl":    curl + "--header Connection:",
			"wget":    wget + "--header=Connection:",
			"Node.js": "node testdata/clients/download.mjs $url $host ",
			"Java":    "java -Xmx32m -XX:TieredStopAtLevel=1 -cp " + classes + " Download $url $host ",
		} {
			clients[name+" "+connection] = clientProgram(testbed.HTTP1, command+connection)
		}
	}
	return clients
}

// clientProgram returns a client that runs a command. A response has a Content-Length if its size is even.
func clientProgram(protocol testbed.Protocol, command string) realClient {
	return realClient{protocol: protocol, download: func(ctx context.Context, from testbed.Target, size int64, to io.Writer) error {
		args := strings.Fields(strings.NewReplacer("$url", "http://"+from.Address+bulk.Path(size, size%2 == 0), "$host", from.Host).Replace(command))
		var messages strings.Builder
		cmd := from.Client.Command(ctx, args[0], args[1:]...)
		cmd.Env = []string{"PATH=" + os.Getenv("PATH")} // no proxy settings
		cmd.Stdout, cmd.Stderr = to, &messages
		err := cmd.Run()
		if err != nil {
			return fmt.Errorf("%w: %.300s", err, strings.TrimSpace(messages.String()))
		}
		return nil
	}}
}

func clientOfGRPC(options ...grpc.DialOption) realClient {
	return realClient{protocol: testbed.GRPC, download: func(ctx context.Context, from testbed.Target, size int64, to io.Writer) error {
		return bulk.Client{Target: from, Protocol: testbed.GRPC, Options: options}.Download(ctx, size, to)
	}}
}
