# Command: a request to a controller, as vcctl sends it (spec/09-controllers.md §4).
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: commands.bus.volcano.sh
  annotations:
    helm.sh/resource-policy: keep # deleting a CRD deletes all of its objects
spec:
  group: bus.volcano.sh
  scope: Namespaced
  names:
    kind: Command
    listKind: CommandList
    plural: commands
    singular: command
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - { name: ACTION, type: string, jsonPath: .action }
        - { name: TARGET, type: string, jsonPath: .target.name }
        - { name: AGE, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          description: Asks for one action on a vcjob or a Queue. The controller deletes it afterwards.
          type: object
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            action:
              description: AbortJob, ResumeJob, RestartJob, TerminateJob or CompleteJob; OpenQueue or CloseQueue.
              type: string
            target:
              description: The Job or Queue, in the form of an owner reference.
              type: object
              required: [apiVersion, kind, name]
              properties:
                apiVersion: { type: string }
                kind: { type: string }
                name: { type: string }
                uid: { type: string }
                controller: { type: boolean }
                blockOwnerDeletion: { type: boolean }
            reason: { type: string }
            message: { type: string }
