---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: egresspolicies.config.aether.io
spec:
  group: config.aether.io
  names:
    categories:
    - aether
    kind: EgressPolicy
    listKind: EgressPolicyList
    plural: egresspolicies
    singular: egresspolicy
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=="Accepted")].status
      name: Accepted
      type: string
    - jsonPath: .status.conditions[?(@.type=="Applied")].status
      name: Applied
      type: string
    - jsonPath: .status.pods.selected
      name: Selected
      type: integer
    - jsonPath: .status.pods.unprotected
      name: Unprotected
      type: integer
    - jsonPath: .spec.mode
      name: Mode
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1
    schema:
      openAPIV3Schema:
        description: |-
          EgressPolicy limits the TCP connections from pods in the mesh to destinations outside the cluster. A pod that an
          enforced policy selects reaches only the destinations that one of its policies allows.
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
            description: Pods to restrict, and their allowed destinations.
            properties:
              allow:
                description: Destinations to allow. A policy without rules allows
                  none.
                items:
                  description: EgressRule allows each of its ports at each of its
                    hostnames and CIDRs.
                  properties:
                    cidrs:
                      description: Address ranges, such as 203.0.113.0/24.
                      items:
                        description: CIDR is a range of IPv4 or IPv6 addresses.
                        format: cidr
                        maxLength: 64
                        type: string
                      maxItems: 64
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                    hostnames:
                      description: |-
                        Fully qualified DNS names in lower case. A leading "*." matches one or more labels. For protocols other than
                        TLS and HTTP, it needs match: Address.
                      items:
                        description: EgressHostname is a DNS name that may start with
                          a wildcard.
                        maxLength: 253
                        type: string
                        x-kubernetes-validations:
                        - message: must be a DNS name in lower case, without scheme,
                            port or final dot; only a leading *. is a wildcard
                          rule: self.matches('^([*][.])?([a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9])?[.])*[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$')
                        - message: must not be an IP address; list it in cidrs
                          rule: '!self.matches(''(^|[.])[0-9]+$'')'
                      maxItems: 64
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                    match:
                      description: |-
                        How a connection matches the hostnames. Name checks the name that a TLS or HTTP client sends. Address allows
                        the addresses that the pod has resolved the hostnames to, for any protocol, and so also other sites at those
                        addresses. If absent, it is Name.
                      enum:
                      - Name
                      - Address
                      type: string
                    ports:
                      description: TCP ports. If absent, all ports are allowed.
                      items:
                        format: int32
                        maximum: 65535
                        minimum: 1
                        type: integer
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                  type: object
                  x-kubernetes-validations:
                  - message: list hostnames or cidrs; use 0.0.0.0/0 and ::/0 for all
                      addresses
                    rule: has(self.hostnames) || has(self.cidrs)
                maxItems: 32
                type: array
                x-kubernetes-list-type: atomic
              allowClusterPods:
                description: |-
                  Allows all ports of every pod in the cluster. Otherwise a pod that is neither in the mesh nor behind a Service
                  counts as an outside destination.
                type: boolean
              checkServiceEndpoints:
                description: |-
                  Makes a Service port an outside destination if it has an endpoint outside the cluster that no allowed CIDR has.
                  It applies to a pod if any of its policies sets it. Otherwise every Service is allowed.
                type: boolean
              mode:
                description: |-
                  Enforce denies connections. Audit lets them proceed, and logs and counts those that Enforce would deny. If
                  absent, the policy is enforced.
                enum:
                - Enforce
                - Audit
                type: string
              podSelector:
                description: Pods of the policy's namespace to restrict. An empty
                  selector, {}, selects all of them.
                properties:
                  matchExpressions:
                    description: Further requirements that a pod's labels must meet.
                    items:
                      description: LabelRequirement is a requirement on one label.
                      properties:
                        key:
                          description: Key of the label.
                          maxLength: 317
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                          type: string
                        operator:
                          description: Relation between the label and the values.
                          enum:
                          - In
                          - NotIn
                          - Exists
                          - DoesNotExist
                          type: string
                        values:
                          description: Values for In and NotIn.
                          items:
                            description: LabelValue is the value of a Kubernetes label.
                            maxLength: 63
                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                            type: string
                          maxItems: 64
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - key
                      - operator
                      type: object
                      x-kubernetes-validations:
                      - message: In and NotIn require values; Exists and DoesNotExist
                          allow none
                        rule: (self.operator in ['In', 'NotIn']) == (has(self.values)
                          && size(self.values) > 0)
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      description: LabelValue is the value of a Kubernetes label.
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      type: string
                    description: Labels that a pod must have.
                    maxProperties: 16
                    type: object
                    x-kubernetes-validations:
                    - message: each key must be a valid label key
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                type: object
                x-kubernetes-map-type: atomic
            required:
            - podSelector
            type: object
          status:
            description: AccessPolicyStatus is the observed state of an AccessPolicy
              or an EgressPolicy.
            properties:
              conditions:
                description: Current conditions. The types are Accepted, Protected
                  and Applied.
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
              observedGeneration:
                description: Generation of the spec that this status describes.
                format: int64
                type: integer
              pods:
                description: Pods that the policy selects. Absent while the mesh is
                  disabled.
                properties:
                  selected:
                    description: Number of selected pods.
                    format: int32
                    type: integer
                  unprotected:
                    description: Number of selected pods that are not in the mesh,
                      so that the policy has no effect on them.
                    format: int32
                    type: integer
                  unprotectedPods:
                    description: The first unprotected pods by name.
                    items:
                      description: UnprotectedPod is a selected pod that is not in
                        the mesh.
                      properties:
                        name:
                          description: Name of the pod.
                          type: string
                        reason:
                          description: Why the pod is not in the mesh, such as OptedOut,
                            HostNetwork or NotEnrolled.
                          type: string
                      required:
                      - name
                      - reason
                      type: object
                    maxItems: 10
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                required:
                - selected
                - unprotected
                type: object
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
