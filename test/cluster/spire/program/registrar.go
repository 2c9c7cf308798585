package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"

	"google.golang.org/grpc"
	registration "k8s.io/kubelet/pkg/apis/pluginregistration/v1"
)

// register serves the kubelet's plugin registration API for the CSI driver. It implements the part of
// node-driver-registrar that a node-only driver needs.
func register(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("registrar", flag.ContinueOnError)
	dir := flags.String("dir", "/registration", "where the kubelet looks for sockets")
	endpoint := flags.String("endpoint", "", "the driver's socket, as the kubelet sees it")
	if err := flags.Parse(args); err != nil {
		return err
	}
	socket := filepath.Join(*dir, driverName+"-reg.sock")
	// Remove the socket of a previous run.
	if err := os.Remove(socket); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "unix", socket)
	if err != nil {
		return err
	}
	r := &registrar{endpoint: *endpoint, refused: make(chan error, 1)}
	s := grpc.NewServer()
	registration.RegisterRegistrationServer(s, r)
	failed := make(chan error, 1)
	go func() { failed <- s.Serve(l) }()
	defer s.Stop() // also removes the socket
	select {
	case <-ctx.Done():
		return nil
	case err := <-failed:
		return err
	case err := <-r.refused: // the kubelet tries again after the container restarts
		return err
	}
}

// registrar implements the plugin registration service.
type registrar struct {
	registration.UnsafeRegistrationServer
	endpoint string
	refused  chan error // capacity 1; the first rejection stops the program
}

// GetInfo implements registration.RegistrationServer.
func (r *registrar) GetInfo(context.Context, *registration.InfoRequest) (*registration.PluginInfo, error) {
	return &registration.PluginInfo{
		Type: registration.CSIPlugin, Name: driverName, Endpoint: r.endpoint, SupportedVersions: []string{"1.0.0"},
	}, nil
}

// NotifyRegistrationStatus implements registration.RegistrationServer.
func (r *registrar) NotifyRegistrationStatus(_ context.Context, s *registration.RegistrationStatus) (*registration.RegistrationStatusResponse, error) {
	if !s.PluginRegistered {
		select {
		case r.refused <- fmt.Errorf("the kubelet rejected the driver: %s", s.Error):
		default:
		}
	}
	return &registration.RegistrationStatusResponse{}, nil
}
