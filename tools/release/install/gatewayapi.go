package install

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// gatewayAPIDir holds the standard channel, in files named GROUP_RESOURCE.yaml. The Makefile fills it.
const gatewayAPIDir = "internal/source/crd/gateway-api"

// addGatewayAPI applies the CRDs that the cluster lacks. Present CRDs stay unchanged, because other controllers
// may need their version and channel.
func (c *Cluster) addGatewayAPI(ctx context.Context) error {
	dir := filepath.Join(c.config.Root, gatewayAPIDir)
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	present, err := output(c.kubectl(ctx, "get", "customresourcedefinitions", "--output=jsonpath={.items[*].metadata.name}"))
	if err != nil {
		return err
	}
	var added []string
	for _, file := range files {
		stem, isYAML := strings.CutSuffix(file.Name(), ".yaml")
		group, resource, _ := strings.Cut(stem, "_")
		name := resource + "." + group
		if !isYAML || slices.Contains(strings.Fields(present), name) {
			continue
		}
		err := run(c.kubectl(ctx, "apply", "--server-side", "--filename="+filepath.Join(dir, file.Name())))
		switch {
		case err == nil:
			fmt.Fprintln(c.config.Out, "added CRD", name)
			added = append(added, "customresourcedefinition/"+name)
		case slices.Contains([]string{"gatewayclasses", "gateways", "httproutes", "referencegrants"}, resource):
			return fmt.Errorf("add CRD %s: %w", name, err)
		default: // Kubernetes 1.30 rejects TLSRoute, and a platform that manages the Gateway API may reject any addition
			reason, _, _ := strings.Cut(err.Error(), "\n")
			fmt.Fprintf(c.config.Out, "warning: continuing without the optional CRD %s: %s\n", name, reason)
		}
	}
	if len(added) == 0 {
		return nil
	}
	return run(c.kubectl(ctx, append([]string{"wait", "--for=condition=Established", c.timeoutFlag()}, added...)...))
}
