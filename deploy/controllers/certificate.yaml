# The first pod fills this Secret with the certificate of the TLS port (docs/reference/security.md#tls).
apiVersion: v1
kind: Secret
metadata:
  name: vcsched-controllers-tls
  namespace: volcano-system
type: Opaque
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vcsched-controllers-tls
  namespace: volcano-system
rules:
  - { apiGroups: [""], resources: [secrets], resourceNames: [vcsched-controllers-tls], verbs: [get, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vcsched-controllers-tls
  namespace: volcano-system
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: vcsched-controllers-tls }
subjects:
  - { kind: ServiceAccount, name: vcsched-controllers, namespace: volcano-system }
