package probe

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/diagnose/compare"
)

// Address is the host of a proxy, with the ports on which it serves the ports of URLs.
type Address struct {
	host  string
	ports map[string]string // a port without an entry stands for itself
}

// ParseAddress parses HOST[,FROM=PORT]... HOST is a DNS name or an IP address. FROM is a port, or http for 80, or https for 443.
func ParseAddress(text string) (Address, error) {
	parts := strings.Split(text, ",")
	host, err := parseHost(parts[0])
	if err != nil {
		return Address{}, err
	}
	a := Address{host: host, ports: map[string]string{}}
	for _, part := range parts[1:] {
		from, to, _ := strings.Cut(part, "=")
		if from == "http" || from == "https" {
			from = compare.DefaultPort(from)
		}
		switch {
		case !isPort(from) || !isPort(to):
			return Address{}, fmt.Errorf("%q is not a port mapping: use http=PORT, https=PORT or PORT=PORT, with ports from 1 to 65535", part)
		case a.ports[from] != "":
			return Address{}, fmt.Errorf("port %s is mapped twice", from)
		}
		a.ports[from] = to
	}
	return a, nil
}

func parseHost(text string) (string, error) {
	bare := text
	if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
		bare = text[1 : len(text)-1]
	}
	if ip, err := netip.ParseAddr(bare); err == nil {
		return ip.String(), nil
	}
	name := strings.ToLower(text)
	if len(validation.IsDNS1123Subdomain(strings.TrimSuffix(name, "."))) > 0 {
		return "", errors.New("use an IP address or a DNS name, and add other ports as in 192.0.2.1,http=8080,https=8443")
	}
	return name, nil
}

func isPort(text string) bool {
	_, err := strconv.ParseUint(text, 10, 16)
	return err == nil && !strings.HasPrefix(text, "0")
}

// endpoint returns the host and port to connect to for a URL.
func (a Address) endpoint(u *url.URL) string {
	port := cmp.Or(u.Port(), compare.DefaultPort(u.Scheme))
	return net.JoinHostPort(a.host, cmp.Or(a.ports[port], port))
}
