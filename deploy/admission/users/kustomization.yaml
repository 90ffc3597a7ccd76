# Part of deploy/admission: nobody writes another user's name. See docs/reference/teams.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policy.yaml
