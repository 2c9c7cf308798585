package etcd

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"k8s.io/apimachinery/pkg/util/validation"

	meshv1 "aether.io/aether/api/mesh/v1"
	routingbackend "aether.io/aether/internal/routing/backend"
)

// The keys of a cluster are below clusterPrefix.
const (
	rootPrefix = "/aether/v1/clusters/"

	ownerKey       = "owner"     // the UID of the cluster that has the name; cluster lease
	manifestKey    = "manifest"  // a Manifest; cluster lease
	servicesPrefix = "services/" // followed by namespace/name: an Export; cluster lease
	publisherKey   = "publisher" // the pod that writes the exports; replica lease
	conflictKey    = "conflict"  // the UID of another cluster with the same name; replica lease
)

func clusterPrefix(cluster string) string { return rootPrefix + cluster + "/" }

// Limits on the records of other clusters.
const (
	maxClusters     = 32
	maxServices     = 2000      // per cluster
	maxClusterBytes = 16 << 20  // of all exports of a cluster
	maxEndpoints    = 2000      // per export, over all ports
	maxExportBytes  = 512 << 10 // per export
	maxNameBytes    = 127       // the maximum length of "namespace/name"
)

// encodeExport returns the value that publishes a Service. It includes only the enrolled pods of the
// Service's own namespace, so no call crosses clusters in plaintext.
func encodeExport(s *meshv1.Service, trustDomain string) ([]byte, error) {
	export := &meshv1.Export{}
	for _, port := range s.GetPorts() {
		for _, e := range port.GetEndpoints() {
			if e.GetIdentity() != "" && e.GetPodNamespace() == s.GetNamespace() {
				export.Endpoints = append(export.Endpoints, &meshv1.ExportedEndpoint{
					Port: port.GetPort(), Ip: e.GetIp(), TargetPort: e.GetPort(), PodName: e.GetPodName(), Identity: e.GetIdentity(), Ready: e.GetReady(),
				})
			}
		}
	}
	value, err := proto.MarshalOptions{Deterministic: true}.Marshal(export)
	if err == nil {
		_, err = decodeExport(s.GetNamespace()+"/"+s.GetName(), value, trustDomain)
	}
	return value, err
}

// decodeExport parses and validates the untrusted export of the Service namespace/name.
func decodeExport(name string, value []byte, trustDomain string) (*meshv1.Export, error) {
	if len(value) > maxExportBytes {
		return nil, fmt.Errorf("has %d bytes, and the limit is %d", len(value), maxExportBytes)
	}
	export := &meshv1.Export{}
	if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(value, export); err != nil {
		return nil, errors.New("is not an Export message")
	}
	return export, checkExport(name, export, trustDomain)
}

// checkExport validates an export, sorts its endpoints and removes duplicates.
func checkExport(name string, export *meshv1.Export, trustDomain string) error {
	namespace, service, _ := strings.Cut(name, "/")
	if len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Label(service)) > 0 {
		return errors.New("is not named namespace/name")
	}
	if n := len(export.GetEndpoints()); n > maxEndpoints {
		return fmt.Errorf("has %d endpoints over all ports, and the limit is %d", n, maxEndpoints)
	}
	accounts := "spiffe://" + trustDomain + "/ns/" + namespace + "/sa/"
	for i, e := range export.GetEndpoints() {
		if err := checkEndpoint(e, accounts); err != nil {
			return fmt.Errorf("endpoints[%d].%w", i, err)
		}
	}
	order := func(a, b *meshv1.ExportedEndpoint) int {
		return cmp.Or(cmp.Compare(a.GetPort(), b.GetPort()), strings.Compare(a.GetIp(), b.GetIp()))
	}
	slices.SortStableFunc(export.GetEndpoints(), order)
	export.Endpoints = slices.CompactFunc(export.GetEndpoints(), func(a, b *meshv1.ExportedEndpoint) bool { return order(a, b) == 0 })
	return nil
}

// checkEndpoint requires a routable address in canonical form, and an identity that starts with accounts.
func checkEndpoint(e *meshv1.ExportedEndpoint, accounts string) error {
	ip, err := netip.ParseAddr(e.GetIp())
	refused := routingbackend.GuardKubernetes.Check(ip)
	account, ours := strings.CutPrefix(e.GetIdentity(), accounts)
	switch {
	case err != nil || !ip.IsGlobalUnicast() || ip.Unmap().WithZone("").String() != e.GetIp():
		return fmt.Errorf("ip: %.64q is not a routable unicast address", e.GetIp())
	case refused != nil:
		return fmt.Errorf("ip: %s: %w", ip, refused)
	case validation.IsValidPortNum(int(e.GetPort())) != nil:
		return fmt.Errorf("port: %d is not between 1 and 65535", e.GetPort())
	case validation.IsValidPortNum(int(e.GetTargetPort())) != nil:
		return fmt.Errorf("target_port: %d is not between 1 and 65535", e.GetTargetPort())
	case len(validation.IsDNS1123Subdomain(e.GetPodName())) > 0:
		return fmt.Errorf("pod_name: %.64q is not the name of a pod", e.GetPodName())
	case !ours || len(validation.IsDNS1123Subdomain(account)) > 0:
		return fmt.Errorf("identity: %.128q is not of the form %sNAME", e.GetIdentity(), accounts)
	}
	return nil
}
