package cluster_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"aether.io/aether/internal/model/scope"
)

func TestClusterIPNeverBypassesTheMesh(t *testing.T) {
	const clusterIP = "10.96.0.9"
	for _, meshed := range []bool{false, true} {
		d := translate(t, meshed, "name: mixed}, spec: {", "name: mixed}, spec: {clusterIP: "+clusterIP+", ", "{kind: GatewayClass,", `kind: IngressClass
metadata: {name: nginx}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: shop, name: nginx}
---
{kind: IngressParameters, metadata: {namespace: shop, name: nginx}, spec: {gatewayRef: {name: web}, dialect: IngressNginx}}
---
kind: Ingress
metadata: {namespace: shop, name: web, annotations: {nginx.ingress.kubernetes.io/service-upstream: "true"}}
spec: {ingressClassName: nginx, defaultBackend: {service: {name: mixed, port: {number: 80}}}}
---
{kind: GatewayClass,`)
		var got, causes string
		for _, r := range d.Resources[scope.SharedPool()].Changed {
			if strings.HasPrefix(r.Name.Name, "shop/mixed/80+clusterip") {
				got += protojson.Format(r.Any())
			}
		}
		for _, s := range d.Statuses {
			causes += fmt.Sprint(s.Causes)
		}
		if strings.Contains(got, clusterIP) == meshed || strings.Contains(got, "spiffe:") != meshed || strings.Contains(causes, "not to its cluster IP") != meshed {
			t.Errorf("mesh %t: got %s with the findings %s", meshed, got, causes)
		}
		if !strings.Contains(got, `"shop/mixed/80"`) {
			t.Errorf("mesh %t: the cluster's metrics have another name: %s", meshed, got)
		}
	}
}
