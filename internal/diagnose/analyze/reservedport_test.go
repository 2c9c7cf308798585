package analyze_test

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze/code"
)

func TestReservedPortsAndHTTPLabels(t *testing.T) {
	document := func(apiVersion, kind, metadata, spec string) string {
		return fmt.Sprintf("---\n{apiVersion: %s, kind: %s, metadata: {name: a, %s}, spec: {%s}}\n", apiVersion, kind, metadata, spec)
	}
	const (
		shop       = "namespace: shop"
		containers = "containers: [{ports: [{containerPort: 80}, {containerPort: 18024}, {containerPort: 18001, protocol: UDP}]}]"
		port       = "containers[0].ports[1].containerPort"
	)
	service := func(metadata, port string) string {
		return document("v1", "Service", metadata, "selector: {app: a}, ports: [{"+port+"}]")
	}
	for name, c := range map[string]struct{ manifests, want string }{
		"a target port":             {service(shop, "port: 80, targetPort: 18004"), "AET2209 Service/shop/a spec.ports[0].targetPort"},
		"a default target port":     {service(shop, "port: 18008"), "AET2209 Service/shop/a spec.ports[0].targetPort"},
		"only the Service's port":   {service(shop, "port: 18008, targetPort: 18005"), ""},
		"a named target port":       {service(shop, "port: 18008, targetPort: web"), ""},
		"a UDP port":                {service(shop, "port: 18008, protocol: UDP"), ""},
		"no selector":               {document("v1", "Service", shop, "ports: [{port: 18008}]"), ""},
		"an unmanaged namespace":    {service("namespace: blog", "port: 18008") + document("v1", "Pod", "namespace: blog", containers), ""},
		"a system namespace":        {service("namespace: kube-system", "port: 18008"), ""},
		"a Pod":                     {document("v1", "Pod", shop, containers), "AET2209 Pod/shop/a spec." + port},
		"a sidecar":                 {document("v1", "Pod", shop, "initContainers: [{ports: [{containerPort: 18001}]}]"), "AET2209 Pod/shop/a spec.initContainers[0].ports[0].containerPort"},
		"a Deployment":              {document("apps/v1", "Deployment", shop, "template: {spec: {"+containers+"}}"), "AET2209 Deployment/shop/a spec.template.spec." + port},
		"a CronJob":                 {document("batch/v1", "CronJob", shop, "jobTemplate: {spec: {template: {spec: {"+containers+"}}}}"), "AET2209 CronJob/shop/a spec.jobTemplate.spec.template.spec." + port},
		"pods that opt out":         {document("apps/v1", "Deployment", shop, `template: {metadata: {labels: {aether.io/managed: "false"}}, spec: {`+containers+"}}"), ""},
		"an excluded RuntimeClass":  {document("v1", "Pod", shop, "runtimeClassName: gvisor, "+containers), ""},
		"another RuntimeClass":      {document("v1", "Pod", shop, "runtimeClassName: nvidia, "+containers), "AET2209 Pod/shop/a spec." + port},
		"another kind of template":  {document("example.com/v1", "Page", shop, "template: text"), ""},
		"valid modes":               {namespace("a", "aether.io/http: declared") + service(shop+", labels: {aether.io/http: on-demand}", "port: 80"), ""},
		"a Namespace's empty mode":  {namespace("a", `aether.io/http: ""`), "AET2210 Namespace/a metadata.labels"},
		"a Service's mistyped mode": {service(shop+", labels: {aether.io/http: ondemand}", "port: 80"), "AET2210 Service/shop/a metadata.labels"},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			installation := config(code.Anywhere)
			installation.ExcludedRuntimeClasses = []string{"gvisor"}
			for _, f := range run(t, installation, namespace("shop", `aether.io/managed: "true"`)+namespace("blog", "")+c.manifests) {
				if f.Code != code.IgnoredKind {
					got = append(got, fmt.Sprintf("%s %s %s", f.Code, f.Object, f.Path))
				}
			}
			if strings.Join(got, ", ") != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
