# kubectl apply -k deploy/admission (Kubernetes 1.30 or later), after deploy/first.
# The API server itself then refuses invalid objects; no webhook runs. See docs/scheduling/vcjobs.md#validation.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - hypernodes.yaml
  - jobs.yaml
  - pods.yaml
  - queues.yaml
  - teams
  - users
