# kubectl apply -k deploy/admission/interruptions (Kubernetes 1.36 or later; before that, ../webhook does the same)
# A pod that is stopped and exits with 0 then fails. See docs/reference/job-commands.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policy.yaml
