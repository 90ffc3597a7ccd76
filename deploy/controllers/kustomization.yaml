# kubectl apply -k deploy/first && kubectl apply -k deploy/controllers
# Not beside Volcano's controllers: see docs/scheduling/vcjobs.md#hand-over.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - rbac.yaml
  - commands-policy.yaml
  - certificate.yaml
  - networkpolicy.yaml
  - flowschema.yaml
  - user-roles.yaml
  - deployment.yaml
images:
  - name: vcsched
    newName: vcsched # where your registry keeps the image built from deploy/Dockerfile
    newTag: 0.6.0
