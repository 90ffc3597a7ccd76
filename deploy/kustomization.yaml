# kubectl apply -k deploy/first && kubectl apply -k deploy
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - rbac.yaml
  - request-pods-policy.yaml
  - caller-policy.yaml
  - questions.yaml
  - runner.yaml
  - certificate.yaml
  - networkpolicy.yaml
  - flowschema.yaml
  - deployment.yaml
  - service.yaml
configMapGenerator:
  - name: vcsched-scheduler-configmap
    namespace: volcano-system
    files: [volcano-scheduler.conf]
    options:
      # The daemon reloads the file; a new name for each content would restart it instead.
      disableNameSuffixHash: true
images:
  - name: vcsched
    newName: vcsched # where your registry keeps the image built from deploy/Dockerfile
    newTag: 0.6.0
