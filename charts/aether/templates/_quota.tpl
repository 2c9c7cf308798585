{{/* The memory quota of each namespace in the mesh: the value that is set, or the default in bytes. */}}
{{- define "aether.meshMemory" -}}
{{- if kindIs "invalid" .Values.mesh.memoryPerNamespace }}
{{- $limit := ((((.Values.mesh.agent).envoy).resources).limits).memory | default "4Gi" | toString }}
{{- $unit := regexFind "[A-Za-z]*$" $limit }}
{{- $factors := dict "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "m" 1e-3 }}
{{- mulf (trimSuffix $unit $limit) (get $factors $unit | default 1) 0.375 | int64 }}
{{- else }}
{{- .Values.mesh.memoryPerNamespace }}
{{- end }}
{{- end }}

{{/*
Stops the upgrade from a version without that quota if its default would take Services out of the mesh. The sizes
are those of package meshquota.
*/}}
{{- define "aether.checkMeshMemory" -}}
{{- $old := lookup "apps/v1" "Deployment" .Release.Namespace "aether-registrar" }}
{{- if and $old (not (contains "--mesh-memory" (toJson $old.spec))) (kindIs "invalid" .Values.mesh.memoryPerNamespace) }}
{{- $quota := include "aether.meshMemory" . | int64 }}
{{- range (lookup "v1" "Namespace" "" "").items }}
{{- if eq (get (.metadata.labels | default dict) "aether.io/managed") "true" }}
{{- $size := 0 }}
{{- range (lookup "v1" "Service" .metadata.name "").items }}
{{- $port := eq .spec.clusterIP "None" | ternary 200 (mul 53000 (len (.spec.clusterIPs | default list))) }}
{{- $size = add $size (mul (len (.spec.ports | default list)) (add $port (eq .spec.sessionAffinity "ClientIP" | ternary 32000 0))) }}
{{- end }}
{{- range (lookup "discovery.k8s.io/v1" "EndpointSlice" .metadata.name "").items }}
{{- $headless := hasKey (.metadata.labels | default dict) "service.kubernetes.io/headless" | ternary 32000 0 }}
{{- $size = add $size (mul (len (.endpoints | default list)) (add $headless (mul 5600 (len (.ports | default list))))) }}
{{- end }}
{{- if gt $size $quota }}
{{- fail (printf "mesh.memoryPerNamespace: the Services of namespace %s need about %dMi on each node, so the default quota of %dMi would take some out of the mesh: set the value above that need" .metadata.name (div $size 1048576) (div $quota 1048576)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
