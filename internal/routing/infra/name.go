package infra

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/routing/key"
)

const (
	maxServiceName    = 63
	maxDeploymentName = 63 // pod names extend this name and serve as hostnames
	maxLabelValue     = 63
)

// SharedName returns the name of a shared Gateway's Service in the release namespace:
// {ns}-{gateway}-{class}. An invalid Service name is sanitized and gets a hash suffix.
func SharedName(gw key.Name, class string) string {
	return serviceName(gw.Namespace+"-"+gw.Name+"-"+class, gw.Namespace+"/"+gw.Name+"/"+class)
}

// DedicatedName returns the name of a dedicated Gateway's Service in the Gateway's namespace:
// {gateway}-{class}. An invalid Service name is sanitized and gets a hash suffix.
func DedicatedName(gw key.Name, class string) string {
	return serviceName(ServiceAccountName(gw, class), gw.Name+"/"+class)
}

// DeploymentName returns the name of a dedicated Gateway's Deployment and related objects:
// {gateway}-{class}, truncated with a hash suffix if it exceeds 63 characters.
func DeploymentName(gw key.Name, class string) string {
	if name := ServiceAccountName(gw, class); len(name) <= maxDeploymentName {
		return name
	}
	return truncateWithHash(ServiceAccountName(gw, class), gw.Name+"/"+class, maxDeploymentName)
}

// ServiceAccountName returns the ServiceAccount name of a Gateway's dedicated proxies. It is part of their
// identity and is never shortened, so it can exceed the limit of 253 characters.
func ServiceAccountName(gw key.Name, class string) string { return gw.Name + "-" + class }

// serviceName returns name if it is an RFC 1035 label, and otherwise a sanitized name with a hash of
// whole.
func serviceName(name, whole string) string {
	if len(validation.IsDNS1035Label(name)) == 0 {
		return name
	}
	like := strings.ReplaceAll(name, ".", "-")
	if like[0] < 'a' { // a Service name must not start with a digit
		like = "ns-" + like
	}
	return truncateWithHash(like, whole, maxServiceName)
}

// Label shortens an object name, if needed, to fit in a label value.
func Label(name string) string {
	if len(name) <= maxLabelValue {
		return name
	}
	return truncateWithHash(name, name, maxLabelValue)
}

// truncateWithHash returns a prefix of name followed by a hash of whole, in at most limit characters.
func truncateWithHash(name, whole string, limit int) string {
	sum := sha256.Sum256([]byte(whole))
	hash := "-" + hex.EncodeToString(sum[:5])
	return strings.TrimRight(name[:min(len(name), limit-len(hash))], "-.") + hash
}
