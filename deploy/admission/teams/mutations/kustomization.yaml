# kubectl apply -k deploy/admission/teams/mutations (Kubernetes 1.36 or later; before that, ../../webhook does the same)
# Routes the pods of teams, and names the author of each workload. See docs/reference/teams.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policies.yaml
