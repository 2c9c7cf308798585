package ingressnginx

import (
	"fmt"
	"strconv"

	corev1 "k8s.io/api/core/v1"
)

// readHostAccess converts the ways in which clients reach the pods without a Service.
func (c *Controller) readHostAccess() {
	const instead = "needs the Helm value sharedProxy.hostPorts, which serves only ports 80 and 443 of one Gateway"
	if c.pod == nil {
		return
	}
	if c.pod.Spec.HostNetwork {
		c.HostValues = []string{"hostPorts.http=" + c.flags["http-port"].value, "hostPorts.https=" + c.flags["https-port"].value}
		c.report(Differs, place{c.Workload, "spec.template.spec.hostNetwork"}, "access through the ports of the nodes %s", instead)
		return
	}
	protocols := map[string]string{c.flags["http-port"].value: "http", c.flags["https-port"].value: "https"}
	found := map[string]int32{}
	for i, p := range c.pod.Spec.Containers[c.container].Ports {
		at, protocol := place{c.Workload, c.containerField("ports", i)}, protocols[strconv.Itoa(int(p.ContainerPort))]
		switch {
		case p.HostPort == 0:
		case protocol == "" || p.Protocol == corev1.ProtocolUDP:
			c.report(Differs, at, "host port %d is not converted; send its clients to a load balancer or to a node port", p.HostPort)
		case p.HostIP != "":
			c.report(Differs, at, "host port %d is not converted, because sharedProxy.hostPorts would open it on all addresses of a node", p.HostPort)
		default:
			found[protocol] = p.HostPort
			c.report(Differs, at, "host port %d %s", p.HostPort, instead)
		}
	}
	if len(found) > 0 {
		c.HostValues = []string{fmt.Sprint("hostPorts.http=", found["http"]), fmt.Sprint("hostPorts.https=", found["https"])}
	}
}
