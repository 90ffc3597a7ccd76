# Lease requests go to the priority level of Kubernetes' own leader elections. Otherwise they would queue behind the
# scheduler's binds, and a busy API server would cost the leader its lease.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: vcsched-scheduler-lease
spec:
  matchingPrecedence: 200
  priorityLevelConfiguration: { name: leader-election }
  distinguisherMethod: { type: ByUser }
  rules:
    - subjects:
        - { kind: ServiceAccount, serviceAccount: { name: vcsched-scheduler, namespace: volcano-system } }
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          namespaces: [volcano-system]
          verbs: [get, create, update]
