# Part of deploy/admission: the role of a team's members, and what is refused in its namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policies.yaml
