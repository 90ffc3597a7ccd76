apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: vcsched
  annotations:
    admissions.enforcer/disabled: "true" # or AKS edits the selectors
    cert-manager.io/inject-ca-from: volcano-system/vcsched-webhook
webhooks:
  - name: mutate-pods.vcsched.volcano.sh
    clientConfig:
      service: { namespace: volcano-system, name: vcsched-webhook, path: /pods/mutate }
    rules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE] }
    # Only pods that ask for the gate or a resource group, so that all others never depend on the webhook. Widen this
    # for resource groups that select by namespace or by another annotation.
    matchConditions:
      - name: asks
        expression: >-
          ['scheduling.volcano.sh/queue-allocation-gate', 'volcano.sh/resource-group'].exists(a,
            a in object.metadata.?annotations.orValue({}))
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Fail
    reinvocationPolicy: IfNeeded # a pod gets the gate only once it has been routed to this scheduler
  - name: mutate-jobs.vcsched.volcano.sh
    clientConfig:
      service: { namespace: volcano-system, name: vcsched-webhook, path: /jobs/mutate }
    rules:
      - { apiGroups: [batch.volcano.sh], apiVersions: [v1alpha1], resources: [jobs], operations: [CREATE] }
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Fail
  - name: mutate-queues.vcsched.volcano.sh
    clientConfig:
      service: { namespace: volcano-system, name: vcsched-webhook, path: /queues/mutate }
    rules:
      - { apiGroups: [scheduling.volcano.sh], apiVersions: [v1beta1], resources: [queues], operations: [CREATE] }
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Fail
  - name: mutate-podgroups.vcsched.volcano.sh
    clientConfig:
      service: { namespace: volcano-system, name: vcsched-webhook, path: /podgroups/mutate }
    rules:
      - { apiGroups: [scheduling.volcano.sh], apiVersions: [v1beta1], resources: [podgroups], operations: [CREATE] }
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Fail
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: vcsched
  annotations:
    admissions.enforcer/disabled: "true" # or AKS edits the selectors
    cert-manager.io/inject-ca-from: volcano-system/vcsched-webhook
webhooks:
  - name: validate-jobs.vcsched.volcano.sh
    clientConfig:
      service: { namespace: volcano-system, name: vcsched-webhook, path: /jobs/validate }
    rules:
      - { apiGroups: [batch.volcano.sh], apiVersions: [v1alpha1], resources: [jobs], operations: [CREATE, UPDATE] }
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Fail
  - name: validate-cronjobs.vcsched.volcano.sh
    clientConfig:
      service: { namespace: volcano-system, name: vcsched-webhook, path: /cronjobs/validate }
    rules:
      - { apiGroups: [batch.volcano.sh], apiVersions: [v1alpha1], resources: [cronjobs], operations: [CREATE, UPDATE] }
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Fail
  - name: validate-jobflows.vcsched.volcano.sh
    clientConfig:
      service: { namespace: volcano-system, name: vcsched-webhook, path: /jobflows/validate }
    rules:
      - { apiGroups: [flow.volcano.sh], apiVersions: [v1alpha1], resources: [jobflows], operations: [CREATE, UPDATE] }
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Fail
  - name: validate-queues.vcsched.volcano.sh
    clientConfig:
      service: { namespace: volcano-system, name: vcsched-webhook, path: /queues/validate }
    rules:
      - { apiGroups: [scheduling.volcano.sh], apiVersions: [v1beta1], resources: [queues], operations: [CREATE, UPDATE, DELETE] }
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Fail
  - name: validate-podgroups.vcsched.volcano.sh
    clientConfig:
      service: { namespace: volcano-system, name: vcsched-webhook, path: /podgroups/validate }
    rules:
      - { apiGroups: [scheduling.volcano.sh], apiVersions: [v1beta1], resources: [podgroups], operations: [CREATE] }
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Fail
  - name: validate-hypernodes.vcsched.volcano.sh
    clientConfig:
      service: { namespace: volcano-system, name: vcsched-webhook, path: /hypernodes/validate }
    rules:
      - { apiGroups: [topology.volcano.sh], apiVersions: [v1alpha1], resources: [hypernodes], operations: [CREATE, UPDATE] }
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Fail
