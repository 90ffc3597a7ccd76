# The first pod fills this Secret with the certificate of the TLS port (docs/reference/security.md#tls).
apiVersion: v1
kind: Secret
metadata:
  name: vcsched-scheduler-tls
  namespace: volcano-system
type: Opaque
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vcsched-scheduler-tls
  namespace: volcano-system
rules:
  - { apiGroups: [""], resources: [secrets], resourceNames: [vcsched-scheduler-tls], verbs: [get, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vcsched-scheduler-tls
  namespace: volcano-system
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: vcsched-scheduler-tls }
subjects:
  - { kind: ServiceAccount, name: vcsched-scheduler, namespace: volcano-system }
