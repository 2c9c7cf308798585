package podtap

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
)

// Resolvers describes the cluster's DNS. Only its answers name an address, because a pod can choose any other server.
type Resolvers struct {
	Addresses []netip.Addr
	Services  string // the suffix of the names of Services, such as ".svc.cluster.local"; empty if it is unknown
}

// ReadResolvers returns the DNS servers that the kubelet has given to the agent's pod.
func ReadResolvers() (Resolvers, error) {
	text, err := os.ReadFile("/etc/resolv.conf")
	if err != nil {
		return Resolvers{}, fmt.Errorf("find the cluster's DNS servers: %w", err)
	}
	return parseResolvers(string(text)), nil
}

func parseResolvers(text string) (r Resolvers) {
	for line := range strings.Lines(strings.ToLower(text)) {
		switch words := strings.Fields(line); {
		case len(words) < 2:
		case words[0] == "nameserver":
			ip, err := netip.ParseAddr(words[1])
			if err == nil && !ip.IsLoopback() {
				r.Addresses = append(r.Addresses, ip.Unmap().WithZone(""))
			}
		case words[0] == "search":
			// The kubelet's list starts with NAMESPACE.svc.DOMAIN and svc.DOMAIN.
			for _, domain := range words[1:min(3, len(words))] {
				if strings.HasPrefix(domain, "svc.") {
					r.Services = "." + strings.TrimSuffix(domain, ".")
				}
			}
		}
	}
	return r
}

func (r Resolvers) isService(name string) bool {
	return r.Services != "" && strings.HasSuffix(name, r.Services)
}
