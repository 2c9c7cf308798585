// Command backends runs an example's backends on the ports in its manifests. It also writes the
// certificates that requests.yaml declares to a manifest in the example's directory. Ctrl-C stops the
// backends and removes that file.
//
//	go run ./tools/backends examples/features/weights
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"syscall"

	"aether.io/aether/test/component/features/example"
	"aether.io/aether/test/component/features/stage"
	"aether.io/aether/test/framework/echo"
)

const usage = `usage: backends FOLDER

Runs an echo backend at the address of each EndpointSlice in FOLDER, until Ctrl-C.
If FOLDER has a requests.yaml, also creates its certificates and prints sample
requests with their expected results.
`

func main() {
	flag.Usage = func() { fmt.Fprint(flag.CommandLine.Output(), usage) }
	flag.Parse()
	if flag.NArg() != 1 {
		flag.Usage()
		os.Exit(2)
	}
	if err := run(flag.Arg(0)); err != nil {
		fmt.Fprintln(os.Stderr, "backends:", err)
		os.Exit(1)
	}
}

func run(folder string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	e, err := read(folder)
	if err != nil {
		return err
	}
	certificates, err := stage.GenerateCertificates(e)
	if err != nil {
		return err
	}
	servers, err := start(ctx, e, certificates)
	defer func() {
		for _, s := range servers {
			s.Close()
		}
	}()
	if err != nil {
		return err
	}
	if len(certificates.Objects) > 0 {
		path := filepath.Join(folder, example.GeneratedFile)
		if err := writeCertificates(certificates, path); err != nil {
			return err
		}
		defer os.Remove(path)
	}
	clients, err := os.MkdirTemp("", "aether-clients-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(clients)
	if err := writeClients(certificates.Clients, clients); err != nil {
		return err
	}
	suggest(os.Stdout, e, folder, clients)
	fmt.Println("\nCtrl-C stops the backends.")
	<-ctx.Done()
	return nil
}

// read loads an example. A directory without requests.yaml yields an example that has only manifests.
func read(folder string) (*example.Example, error) {
	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		return nil, fmt.Errorf("%s is not a directory", folder)
	}
	if _, err := os.Stat(filepath.Join(folder, example.File)); err == nil {
		return example.Read(folder)
	}
	files, err := filepath.Glob(filepath.Join(folder, "*.yaml"))
	if err != nil {
		return nil, err
	}
	e := &example.Example{Name: filepath.Base(folder), Manifests: map[string]string{}}
	for _, path := range files {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		e.Manifests[filepath.Base(path)] = string(text)
	}
	objects, err := stage.Objects(e)
	if err == nil && len(stage.Endpoints(objects)) == 0 {
		err = fmt.Errorf("no .yaml file in %s has an EndpointSlice with an address", folder)
	}
	return e, err
}

// start starts the backends. On error it also returns those that started, for the caller to close.
func start(ctx context.Context, e *example.Example, certificates *stage.Certificates) ([]*echo.Server, error) {
	objects, err := stage.Objects(e)
	if err != nil {
		return nil, err
	}
	var servers []*echo.Server
	for _, p := range stage.Endpoints(objects) {
		if e.Backends[p.Slice].Absent {
			continue
		}
		config, err := certificates.Backend(e, p.Slice)
		if err != nil {
			return servers, err
		}
		handler, err := stage.Handler(e, p)
		if err != nil {
			return servers, err
		}
		s, err := echo.Start(ctx, echo.Config{Name: p.Slice, Address: p.Address, Port: p.Port, TLS: config, Handler: handler})
		if errors.Is(err, syscall.EADDRINUSE) {
			return servers, fmt.Errorf("%w: stop the backends of any other example", err)
		}
		if err != nil {
			return servers, err
		}
		servers = append(servers, s)
		fmt.Printf("backend %s at %s\n", p.Slice, net.JoinHostPort(p.Address, strconv.Itoa(p.Port)))
	}
	return servers, nil
}

// writeCertificates writes the certificates as a manifest for the controller to read.
func writeCertificates(certificates *stage.Certificates, path string) error {
	text, err := stage.Text(nil, certificates.Objects, stage.Change{})
	if err != nil {
		return err
	}
	fmt.Println("certificates in", path)
	return os.WriteFile(path, []byte(text), 0o600)
}
