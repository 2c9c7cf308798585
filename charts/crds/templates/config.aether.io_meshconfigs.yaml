---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: meshconfigs.config.aether.io
spec:
  group: config.aether.io
  names:
    categories:
    - aether
    kind: MeshConfig
    listKind: MeshConfigList
    plural: meshconfigs
    shortNames:
    - mc
    singular: meshconfig
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=="Projected")].status
      name: Projected
      type: string
    - jsonPath: .status.proxies.applied
      name: Applied
      type: integer
    - jsonPath: .status.proxies.total
      name: Of
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1
    schema:
      openAPIV3Schema:
        description: |-
          MeshConfig overrides data plane settings for one namespace at run time. It must be named "default".
          Settings that a namespace does not override are inherited from the MeshConfig in the release
          namespace, then from system config (the Helm values).
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: |-
              MeshConfigSpec is the spec of a MeshConfig. An unset field is inherited from the MeshConfig in the
              release namespace, then from system config (the Helm values), then from the built-in default. An
              explicit 0 or false overrides the inherited value.
            properties:
              proxy:
                description: Telemetry settings for the proxies that serve this namespace.
                properties:
                  accessLogSuccessSampleRate:
                    description: Percentage of successful requests to log. Failed
                      requests are always logged. Default 100.
                    format: int64
                    maximum: 100
                    minimum: 0
                    type: integer
                  accessLogsEnabled:
                    description: |-
                      Whether access logs are written. Defaults to true if system config enables both otel.enabled
                      and otel.logs.
                    type: boolean
                  emitStatsPod:
                    description: Whether to emit metrics labeled with the source and
                      destination pod. Default false.
                    type: boolean
                  traceSampleRate:
                    description: Fraction of requests to trace. Defaults to otel.traceSampleRate
                      in system config.
                    format: double
                    maximum: 1
                    minimum: 0
                    type: number
                  tracingEnabled:
                    description: |-
                      Whether spans are exported. Defaults to true if system config enables both otel.enabled and
                      otel.traceExport.
                    type: boolean
                type: object
                x-kubernetes-preserve-unknown-fields: true
            type: object
            x-kubernetes-preserve-unknown-fields: true
          status:
            description: MeshConfigStatus is the observed state of a MeshConfig.
            properties:
              conditions:
                description: Current conditions. The types are Projected, Applied,
                  UnknownFields and TelemetryDelivered.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              effective:
                description: Effective value and source of every spec field.
                properties:
                  proxy:
                    description: MeshConfigEffectiveProxy holds the effective values
                      of spec.proxy.
                    properties:
                      accessLogSuccessSampleRate:
                        description: |-
                          EffectiveUint32 is an effective integer setting and its source. The source is the namespace/name of
                          a MeshConfig, "system" or "default".
                        properties:
                          from:
                            type: string
                          value:
                            format: int32
                            type: integer
                        required:
                        - from
                        - value
                        type: object
                      accessLogsEnabled:
                        description: |-
                          EffectiveBool is an effective boolean setting and its source. The source is the namespace/name of a
                          MeshConfig, "system" or "default".
                        properties:
                          from:
                            type: string
                          value:
                            type: boolean
                        required:
                        - from
                        - value
                        type: object
                      emitStatsPod:
                        description: |-
                          EffectiveBool is an effective boolean setting and its source. The source is the namespace/name of a
                          MeshConfig, "system" or "default".
                        properties:
                          from:
                            type: string
                          value:
                            type: boolean
                        required:
                        - from
                        - value
                        type: object
                      traceSampleRate:
                        description: |-
                          EffectiveDouble is an effective floating-point setting and its source. The source is the
                          namespace/name of a MeshConfig, "system" or "default".
                        properties:
                          from:
                            type: string
                          value:
                            type: number
                        required:
                        - from
                        - value
                        type: object
                      tracingEnabled:
                        description: |-
                          EffectiveBool is an effective boolean setting and its source. The source is the namespace/name of a
                          MeshConfig, "system" or "default".
                        properties:
                          from:
                            type: string
                          value:
                            type: boolean
                        required:
                        - from
                        - value
                        type: object
                    required:
                    - accessLogSuccessSampleRate
                    - accessLogsEnabled
                    - emitStatsPod
                    - traceSampleRate
                    - tracingEnabled
                    type: object
                required:
                - proxy
                type: object
              observedGeneration:
                description: Generation of the spec that this status describes.
                format: int64
                type: integer
              proxies:
                description: Rollout progress across the running proxy pods that this
                  MeshConfig affects.
                properties:
                  applied:
                    description: Number of proxies whose Envoy accepted the observed
                      generation and its inherited settings.
                    format: int32
                    type: integer
                  laggards:
                    description: |-
                      Proxies that have not applied the observed generation, ordered by when they fell behind,
                      earliest first.
                    items:
                      description: MeshConfigLaggard is a proxy that has not applied
                        the observed generation.
                      properties:
                        generation:
                          description: Generation that the proxy runs, or 0 if none
                            or unknown.
                          format: int64
                          type: integer
                        name:
                          description: Name of the pod.
                          type: string
                        reason:
                          description: |-
                            Why the proxy is behind: Disconnected, NotAcknowledged (Envoy has not responded), Pending (the
                            configuration is still warming) or Rejected (the configuration is invalid or Envoy rejected it).
                          type: string
                        since:
                          description: Time at which the proxy fell behind.
                          format: date-time
                          type: string
                      required:
                      - generation
                      - name
                      - reason
                      - since
                      type: object
                    maxItems: 10
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  total:
                    description: |-
                      Number of running proxy pods, including disconnected ones. In standalone mode, the number of
                      connected proxies.
                    format: int32
                    type: integer
                required:
                - applied
                - total
                type: object
            type: object
            x-kubernetes-preserve-unknown-fields: true
        type: object
        x-kubernetes-validations:
        - message: a MeshConfig must be named default
          rule: self.metadata.name == 'default'
    served: true
    storage: true
    subresources:
      status: {}
