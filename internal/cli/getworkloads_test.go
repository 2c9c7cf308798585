package cli

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/workload"
	"aether.io/aether/internal/model/fleet"
)

func TestMeshUsageErrors(t *testing.T) {
	for args, want := range map[string]string{
		"get workloads --state-dir " + t.TempDir(): "standalone mode has no mesh",
		"get workloads -n Shop":                    "did you mean shop?",
		"get workloads -n a -A":                    "none of the others can be",
		"get proxies -A":                           "apply only to workloads",
		"mesh remov":                               "did you mean remove?",
		"mesh remove --drain -1s":                  "--drain must not be negative",
		"mesh remove --timeout 0s":                 "--timeout must be positive",
		"mesh remove --cni-bin-dir bin":            "not an absolute path",
		"mesh remove --image-pull-policy always":   "use Always, IfNotPresent or Never",
		"mesh remove --watch-namespaces a,,b":      `"" is not a valid namespace name`,
		"mesh dns --mesh-domain a}b":               "is not a DNS name",
	} {
		wantError(t, args, want)
	}
}

func TestAgentsAreShownWithTheirNodes(t *testing.T) {
	list := []fleet.Proxy{
		{Peer: fleet.Peer{ID: "shared", Node: "n1"}, ScopeName: "SharedPool"},
		{Peer: fleet.Peer{ID: "agent-x", Node: "n2"}, ScopeName: "Mesh", Laggard: fleet.LagNoAck},
	}
	var with, without bytes.Buffer
	proxyTable(&with, list)
	proxyTable(&without, list[:1])
	if !strings.Contains(with.String(), "LAGGARD\tNODE\n") || !strings.HasSuffix(with.String(), "\tn2\n") || strings.Contains(without.String(), "n1") {
		t.Errorf("with an agent:\n%s\nwithout:\n%s", &with, &without)
	}
}

func TestGetWorkloadsSaysWhatItCannotReadAboutPorts(t *testing.T) {
	const pod = `{"metadata":{"namespace":"shop","name":%q,"labels":{"app":"web"}},"status":{"conditions":[{"type":"aether.io/Meshed","status":"True"}]}}`
	lists := map[string][]string{"/api/v1/namespaces/shop/pods": {fmt.Sprintf(pod, "web-1"), fmt.Sprintf(pod, "web-2")}}
	expect := func(words ...string) {
		t.Helper()
		cluster, err := (instance.Selector{Kubeconfig: apiServer(t, lists)}).DialCluster()
		if err != nil {
			t.Fatal(err)
		}
		defer cluster.Close()
		var out strings.Builder
		list, warnings, err := workload.List(t.Context(), cluster, "shop")
		if err != nil {
			t.Fatal(err)
		}
		printWarnings(&out, warnings)
		workloadTable(&out, list, "shop")
		for _, want := range words {
			if strings.Count(out.String(), want) != 1 {
				t.Errorf("want %q once in:\n%s", want, &out)
			}
		}
	}
	expect("web-1", "Service ports are not shown: you need permission to list services in namespace shop")
	lists["/api/v1/namespaces/shop/services"] = []string{
		`{"metadata":{"namespace":"shop","name":"web","labels":{"aether.io/http":"declared"}},"spec":{"selector":{"app":"web"},"ports":[{"name":"http","port":80},{"port":5432}]}}`,
		`{"metadata":{"namespace":"shop","name":"selectorless"},"spec":{"ports":[{"port":5432}]}}`,
	}
	expect("make a port HTTP are unknown", "\n\nSERVICE\tPORT\tCARRIED AS\tWHY\nweb\t80\tHTTP\tDeclared: ", "\t5432\tunknown\tUnknown: ")
}
