# kubectl apply -k deploy/admission/users, where fairshare has users as its tenants. See docs/concepts/fairshare.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policy.yaml
