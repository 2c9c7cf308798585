package gatewayapi

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/gateway-api/pkg/consts"
)

// The supported releases of Gateway API v1. Package gatewayfields reads the fields that the Go types lack.
const (
	oldestMinor = 2
	newestMinor = 7
)

// minor returns the release of the GatewayClass CRD, whose status lists the features. It defaults to the linked one.
func (i *Installed) minor() uint {
	if i != nil {
		if v, err := version.ParseSemantic(i.Releases["gatewayclasses.gateway.networking.k8s.io"]); err == nil {
			return v.Minor()
		}
	}
	return version.MustParseSemantic(consts.BundleVersion).Minor()
}

// Supported reports whether Aether supports the release in a bundle-version annotation. Patch
// releases add no fields, so all of them count. Pre-releases do not.
func Supported(release string) bool {
	v, err := version.ParseSemantic(release)
	return err == nil && v.PreRelease() == "" && v.Major() == 1 && v.Minor() >= oldestMinor && v.Minor() <= newestMinor
}

// SupportedRange names the supported releases in messages.
func SupportedRange() string { return fmt.Sprintf("v1.%d to v1.%d", oldestMinor, newestMinor) }
