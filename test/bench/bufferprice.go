package main

import (
	"context"
	"fmt"

	"aether.io/aether/test/bench/price"
)

const dialectClass = `
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: nginx}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: default, name: nginx}
---
apiVersion: config.aether.io/v1
kind: IngressParameters
metadata: {name: nginx}
spec: {gatewayRef: {name: web}, dialect: IngressNginx}
`

const bufferingIngress = `---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: %[1]s
  annotations: {nginx.ingress.kubernetes.io/proxy-request-buffering: %[2]q, nginx.ingress.kubernetes.io/proxy-body-size: %[3]q}
spec:
  ingressClassName: nginx
  rules:
  - {host: %[1]s, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: s0, port: {number: 80}}}}]}}
`

// bufferingRows returns a row for Ingresses with each kind of body limit, and one for the same without buffering.
func bufferingRows(ctx context.Context, o options, backend int) ([]*priceRow, error) {
	setup := gatewaySetup{aetherctl: o.aetherctl, envoy: o.envoy, backend: backend, scopes: "PerHost", extra: dialectClass}
	var rows []*priceRow
	for _, size := range []string{"1m", "50m", "0"} {
		buffered := &priceRow{name: "Ingress, proxy-body-size " + size, host: "buffered-" + size + ".example.com"}
		streamed := &priceRow{name: "request buffering", host: "streamed-" + size + ".example.com", full: buffered}
		setup.extra += fmt.Sprintf(bufferingIngress, buffered.host, "on", size)
		setup.extra += fmt.Sprintf(bufferingIngress, streamed.host, "off", size)
		rows = append(rows, buffered, streamed)
	}
	err := setup.run(ctx, func(g runningGateway) error {
		config, err := price.Capture(ctx, g.State, "default/s0/80")
		for _, r := range rows {
			r.config = config
		}
		return err
	})
	return rows, err
}
