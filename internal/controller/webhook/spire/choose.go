package spire

import (
	"crypto/tls"
	"errors"
	"fmt"
	"strings"

	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"github.com/spiffe/go-spiffe/v2/workloadapi"
)

// chosen is the certificate of one SVID.
type chosen struct {
	tls.Certificate
	domain spiffeid.TrustDomain
}

// choose returns the first SVID that has the DNS name. A workload may have several SVIDs, and clients
// would reject one without the name.
func choose(c *workloadapi.X509Context, name string) (chosen, error) {
	if len(c.SVIDs) == 0 {
		return chosen{}, errors.New("no SVID was issued to this workload")
	}
	ids := make([]string, len(c.SVIDs))
	for i, s := range c.SVIDs {
		ids[i] = s.ID.String()
		leaf := s.Certificates[0]
		if leaf.VerifyHostname(name) != nil {
			continue
		}
		out := chosen{Certificate: tls.Certificate{PrivateKey: s.PrivateKey, Leaf: leaf}, domain: s.ID.TrustDomain()}
		for _, cert := range s.Certificates {
			out.Certificate.Certificate = append(out.Certificate.Certificate, cert.Raw)
		}
		return out, nil
	}
	return chosen{}, fmt.Errorf("SVID %s lacks the DNS name %s: add it to the registration entry (dnsNames)", strings.Join(ids, ", "), name)
}
