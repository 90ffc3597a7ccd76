# How users reach the scheduler: through the API server's proxy, with a token that names them (caller-policy.yaml).
# The right to ask shows nothing by itself: the scheduler answers only about the namespaces whose jobs the user may list.
apiVersion: v1
kind: Service
metadata:
  name: vcsched-tls
  namespace: volcano-system
spec:
  selector: { app.kubernetes.io/name: vcsched, app.kubernetes.io/component: scheduler }
  ports:
    - { name: https, port: 443, targetPort: https }
---
# Commands ask this one if the first has no leader, since a leader whose sessions fail is not ready.
apiVersion: v1
kind: Service
metadata:
  name: vcsched-tls-all
  namespace: volcano-system
spec:
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: vcsched, app.kubernetes.io/component: scheduler }
  ports:
    - { name: https, port: 443, targetPort: https }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vcsched-user-questions
  namespace: volcano-system
rules:
  - apiGroups: [""]
    resources: [services/proxy]
    resourceNames: ["https:vcsched-tls:https", "https:vcsched-tls-all:https"]
    verbs: [get, create]
  - { apiGroups: [""], resources: [podtemplates], resourceNames: [vcsched-runner], verbs: [get] }
  - { apiGroups: [""], resources: [serviceaccounts/token], resourceNames: [vcsched-caller], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vcsched-user-questions
  namespace: volcano-system
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: vcsched-user-questions }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated" }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vcsched-caller
  namespace: volcano-system
automountServiceAccountToken: false
---
# The scheduler requests a token with a false name, to check that the policy is in force.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vcsched-caller
  namespace: volcano-system
rules:
  - { apiGroups: [""], resources: [serviceaccounts/token], resourceNames: [vcsched-caller], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vcsched-caller
  namespace: volcano-system
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: vcsched-caller }
subjects:
  - { kind: ServiceAccount, name: vcsched-scheduler, namespace: volcano-system }
