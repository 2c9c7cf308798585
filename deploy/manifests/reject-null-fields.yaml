# Makes "kubectl apply" fail for an AuthPolicy, InspectionPolicy, AccessPolicy or EgressPolicy with a null field, as server-side apply does.
# kubectl drops such a field, and only its annotation still shows it. See docs/reference/empty-fields.md.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: null-fields.config.aether.io
spec:
  matchConstraints:
    resourceRules:
    - apiGroups: [config.aether.io]
      apiVersions: [v1]
      resources: [authpolicies, accesspolicies, egresspolicies, inspectionpolicies]
      operations: [CREATE, UPDATE]
  variables:
  - name: applied
    expression: object.metadata.?annotations[?'kubectl.kubernetes.io/last-applied-configuration'].orValue('')
  - name: earlier
    expression: >-
      oldObject == null ? '' : oldObject.metadata.?annotations[?'kubectl.kubernetes.io/last-applied-configuration'].orValue('')
  - name: field
    expression: >-
      string(variables.applied).find('"spec":[{].*').split(',"status":{')[0].find('"[^"\\\\]+":null')
  validations:
  # A stored object stays writable until its manifest changes.
  - expression: variables.applied == variables.earlier || variables.field == ''
    messageExpression: >-
      'the spec has ' + variables.field + ', which can allow more than you intend; give the field a value, or remove it'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: null-fields.config.aether.io
spec:
  policyName: null-fields.config.aether.io
  validationActions: [Deny]
