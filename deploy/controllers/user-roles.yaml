# Extends the standard roles to vcjobs and PodGroups. `edit` includes `view`, and `admin` includes `edit`.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vcsched-jobs-view
  labels: { rbac.authorization.k8s.io/aggregate-to-view: "true" }
rules:
  - { apiGroups: [batch.volcano.sh], resources: [jobs], verbs: [get, list, watch] }
  - { apiGroups: [batch.volcano.sh], resources: [jobs/status], verbs: [get] }
  - { apiGroups: [scheduling.volcano.sh], resources: [podgroups], verbs: [get, list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vcsched-jobs-edit
  labels: { rbac.authorization.k8s.io/aggregate-to-edit: "true" }
rules:
  - { apiGroups: [batch.volcano.sh], resources: [jobs], verbs: [create, update, patch, delete, deletecollection] }
  - { apiGroups: [scheduling.volcano.sh], resources: [podgroups], verbs: [create, update, patch, delete, deletecollection] }
