# kubectl apply -k deploy/first, before the first `kubectl apply -k deploy`. Uninstalling takes `deploy` away only:
# with the CRDs go all PodGroups and Queues, with the namespace whatever else lives in it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
commonAnnotations: # no tool deletes these on uninstall or when it prunes; the chart's CRDs get the same
  helm.sh/resource-policy: keep
  argocd.argoproj.io/sync-options: Prune=false,Delete=false
  kustomize.toolkit.fluxcd.io/prune: disabled
resources:
  - namespace.yaml
  - commands.yaml
  - cronjobs.yaml
  - hypernodes.yaml
  - jobflows.yaml
  - jobs.yaml
  - jobtemplates.yaml
  - namespacequeues.yaml
  - nodeshards.yaml
  - numatopologies.yaml
  - podgroups.yaml
  - queues.yaml
