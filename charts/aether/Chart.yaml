apiVersion: v2
name: aether
description: A Kubernetes gateway on stock Envoy. Requires the Gateway API CRDs and the aether-crds chart.
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">= 1.30.0-0"
