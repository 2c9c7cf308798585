//go:build cluster

package apiserver_test

import (
	"os"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/framework/audit"
	"aether.io/aether/test/framework/must"
)

var servers apiserver.Pool

func TestMain(m *testing.M) { os.Exit(servers.Run(m)) }

const leftovers = `
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: v1, kind: Service, metadata: {name: shop, namespace: shop, finalizers: [example.com/keep]},
 spec: {type: NodePort, clusterIP: 198.19.128.20, ports: [{port: 80, nodePort: 30080}]}}
`

const widgets = `
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.example.com},
 spec: {group: example.com, scope: Cluster, names: {plural: widgets, kind: Widget},
        versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}
`

func TestPoolLendsAServerWithoutTheChangesOfEarlierTests(t *testing.T) {
	var first string
	for _, name := range []string{"new", "reused"} {
		t.Run(name, func(t *testing.T) {
			s := servers.Get(t)
			kubectl := func(input string, args ...string) string { return must.Get(s.Kubectl(t.Context(), input, args...))(t) }
			if first == "" {
				first = s.Dir
			} else if s.Dir != first {
				t.Error("the pool started a second server")
			}
			for _, w := range must.Get(audit.Since(s.AuditLog, 0))(t) {
				if w.Program() == "kubectl" {
					t.Errorf("the audit log has %s", w)
				}
			}
			kubectl(leftovers, "create", "-f", "-") // fails if the names, the address or the port are taken
			kubectl("", "delete", "clusterrole", "cluster-admin")
			if out := kubectl("", "label", "namespace", "default", "changed="+name); !strings.Contains(out, " labeled") {
				t.Errorf("the label of the earlier test remains: %s", out)
			}
		})
	}
	t.Run("adds a CRD", func(t *testing.T) {
		must.Get(servers.Get(t).Kubectl(t.Context(), widgets, "create", "-f", "-"))(t)
	})
	if _, err := os.Stat(first); !os.IsNotExist(err) {
		t.Errorf("the server was kept after a CRD changed: %v", err)
	}
}
