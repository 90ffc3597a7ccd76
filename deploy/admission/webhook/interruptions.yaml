# What the policy of ../interruptions does, for Kubernetes before 1.36. Where both are in force, the policy runs first,
# and the pod then no longer matches. kustomization.yaml and the chart copy the policy's match conditions.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: vcsched-interruptions
  annotations:
    admissions.enforcer/disabled: "true" # or AKS edits the selectors
    cert-manager.io/inject-ca-from: volcano-system/vcsched-webhook
webhooks:
  - name: interruptions.vcsched.volcano.sh
    clientConfig:
      service: { namespace: volcano-system, name: vcsched-webhook, path: /pods/interrupted }
    rules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods/status], operations: [UPDATE] }
    matchConditions:
      - { name: replaced, expression: "false" }
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 3 # a kubelet reports one pod at a time
    # Only a false report of success gets here. While no controller answers, the kubelet repeats it and the pod stays
    # Terminating. With Ignore, the pod's Job would complete with its work undone.
    failurePolicy: Fail
