package exporthealth

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/certs"
)

// bundle is the state of the collector's CA ConfigMap. The zero value reports no problem.
type bundle struct {
	problem diagnosis
	from    time.Time // when the problem takes effect: the expiry of a valid bundle, otherwise zero
}

// readBundle validates the CA ConfigMap, which is nil if it does not exist.
func readBundle(k object.Key, o object.Object) bundle {
	problem := func(reason, text string) diagnosis {
		return diagnosis{metav1.ConditionFalse, reason, k.String() + text + "; proxies cannot verify the collector, so new connections to it fail"}
	}
	m, _ := o.(*corev1.ConfigMap)
	parsed := certs.BundleFromConfigMap(m)
	if !hasBundleKey(m) {
		return bundle{problem: problem(configv1.MeshConfigReasonCollectorCAMissing, " "+parsed.Problem)}
	}
	if parsed.Problem != "" {
		return bundle{problem: problem(configv1.MeshConfigReasonCollectorCAInvalid, ": "+parsed.Problem)}
	}
	var expiry time.Time
	for block, rest := pem.Decode(parsed.CACerts); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && c.NotAfter.After(expiry) {
			expiry = c.NotAfter
		}
	}
	text := fmt.Sprintf(": every certificate in its %s has expired, the last one at %s", certs.BundleKey, expiry.UTC().Format(time.RFC3339))
	return bundle{problem(configv1.MeshConfigReasonCollectorCAExpired, text), expiry}
}

func hasBundleKey(m *corev1.ConfigMap) bool {
	if m == nil {
		return false
	}
	_, text := m.Data[certs.BundleKey]
	_, binary := m.BinaryData[certs.BundleKey]
	return text || binary
}
