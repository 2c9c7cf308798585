apiVersion: v2
name: aether-crds
description: Aether's CustomResourceDefinitions. Uninstalling this chart keeps the CRDs and all custom resources.
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">= 1.30.0-0"
