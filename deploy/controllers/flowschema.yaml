# See ../flowschema.yaml.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: vcsched-controllers-lease
spec:
  matchingPrecedence: 200
  priorityLevelConfiguration: { name: leader-election }
  distinguisherMethod: { type: ByUser }
  rules:
    - subjects:
        - { kind: ServiceAccount, serviceAccount: { name: vcsched-controllers, namespace: volcano-system } }
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          namespaces: [volcano-system]
          verbs: [get, create, update]
