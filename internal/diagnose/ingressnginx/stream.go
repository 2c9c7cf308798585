package ingressnginx

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// Stream is a TCP or UDP port that the controller forwards to a Service.
type Stream struct {
	Protocol    corev1.Protocol
	Port        int32 // the port to which clients connect
	Backend     key.Name
	BackendPort int32
}

// readStreams reads the TCP or UDP services.
func (c *Controller) readStreams(protocol corev1.Protocol) {
	short := strings.ToLower(string(protocol))
	flagName := short + "-services-configmap"
	name := c.reference(flagName)
	if c.pod == nil {
		name = c.usualStreamConfigMap(short)
	}
	o, err := c.in.content(name)
	if err != nil {
		c.report(Unknown, c.at(flagName), "the %s services in ConfigMap %s are unknown: %v", protocol, name, err)
	}
	for _, port := range key.Sorted(o.Data, strings.Compare) {
		at := place{name.Object(object.ConfigMap), "data[" + port + "]"}
		streams, err := c.streams(protocol, port, o.Data[port])
		if err != nil {
			c.report(Differs, at, "%s port %s is not converted, and closes with ingress-nginx: %v", protocol, port, err)
			continue
		}
		c.Streams = append(c.Streams, streams...)
		c.report(Converted, at, "%s port %s needs a listener and a %[1]sRoute", protocol, port)
	}
}

// usualStreamConfigMap returns the ConfigMap that has the chart's or the manual's name, or the zero name.
func (c *Controller) usualStreamConfigMap(protocol string) key.Name {
	for _, name := range []string{strings.TrimSuffix(c.ConfigMap.Name, "controller") + protocol, protocol + "-services"} {
		if n := (key.Name{Namespace: c.ConfigMap.Namespace, Name: name}); c.in.Objects[n.Object(object.ConfigMap)] != nil {
			return n
		}
	}
	return key.Name{}
}

// streams converts an entry NAMESPACE/SERVICE:PORT[:PROXY[:PROXY]], once for each Service port that exposes it.
func (c *Controller) streams(protocol corev1.Protocol, port, entry string) (list []Stream, err error) {
	parts := strings.Split(entry, ":")
	backend, valid := parseName(parts[0])
	if !valid || len(parts) < 2 {
		return nil, fmt.Errorf("%q is not NAMESPACE/SERVICE:PORT", entry)
	}
	if only := c.flags["watch-namespace"].value; only != "" && only != backend.Namespace {
		return nil, fmt.Errorf("the controller does not watch namespace %s", backend.Namespace)
	}
	if err := c.checkProxyProtocol(parts[2:]); err != nil && protocol == corev1.ProtocolTCP {
		return nil, err
	}
	backendPort, err := c.in.portNumber(backend, parts[1])
	if err != nil {
		return nil, err
	}
	exposing := c.in.service(c.Service)
	if exposing == nil {
		return nil, errors.New("the input has no Service of the controller that shows who may reach it")
	}
	for _, p := range exposing.Spec.Ports {
		if cmp.Or(p.Protocol, corev1.ProtocolTCP) == protocol && c.target(p) == port && c.listenerPort(p) == 0 {
			list = append(list, Stream{Protocol: protocol, Port: p.Port, Backend: backend, BackendPort: backendPort})
		}
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("no port of Service %s exposes it", c.Service)
	}
	return list, nil
}

// checkProxyProtocol checks the options that make a port read and send the PROXY protocol.
func (c *Controller) checkProxyProtocol(options []string) error {
	has := func(i int) bool { return i < len(options) && strings.EqualFold(options[i], "PROXY") }
	clients := c.Settings.Gateway.Clients
	switch {
	case has(1):
		return errors.New("a TCPRoute cannot send the PROXY protocol to its backend")
	case has(0) != (clients != nil && clients.ProxyProtocol != nil):
		return errors.New("a Gateway reads the PROXY protocol on all its ports or on none; give the port a Gateway of its own")
	}
	return nil
}

// portNumber resolves the number or name of a Service port.
func (in *input) portNumber(service key.Name, port string) (int32, error) {
	if n, err := strconv.ParseUint(port, 10, 16); err == nil && n > 0 {
		return int32(n), nil
	}
	if s := in.service(service); s != nil {
		if i := slices.IndexFunc(s.Spec.Ports, func(p corev1.ServicePort) bool { return p.Name == port }); i >= 0 {
			return s.Spec.Ports[i].Port, nil
		}
	}
	return 0, fmt.Errorf("the input has no Service %s with the port %q", service, port)
}
