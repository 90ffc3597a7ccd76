# JobFlow: vcjobs that depend on each other (spec/09-controllers.md §11).
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: jobflows.flow.volcano.sh
  annotations:
    helm.sh/resource-policy: keep # deleting a CRD deletes all of its objects
spec:
  group: flow.volcano.sh
  scope: Namespaced
  names:
    kind: JobFlow
    listKind: JobFlowList
    plural: jobflows
    singular: jobflow
    shortNames: [jf]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: STATUS, type: string, jsonPath: .status.state.phase }
        - { name: AGE, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          description: Runs jobs from JobTemplates, each after the jobs that it depends on have completed.
          type: object
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            spec:
              type: object
              properties:
                jobRetainPolicy:
                  description: Whether the jobs are kept or deleted when the flow has succeeded.
                  type: string
                  enum: [retain, delete]
                  default: retain
                flows:
                  type: array
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        description: Name of the JobTemplate. The job is named <jobflow>-<name>.
                        type: string
                        minLength: 1
                        maxLength: 253
                      dependsOn:
                        type: object
                        properties:
                          targets:
                            description: Steps whose jobs must be Completed first.
                            type: array
                            items: { type: string }
                          probe:
                            description: Not supported; a flow that has one is refused.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                      patch:
                        type: object
                        properties:
                          jobSpec:
                            description: Merged into the template's spec. Lists of named items are merged by name.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              properties:
                state:
                  type: object
                  properties:
                    phase:
                      description: Pending, Running, Succeed or Failed.
                      type: string
                pendingJobs: &names
                  type: array
                  items: { type: string }
                runningJobs: *names
                failedJobs: *names
                completedJobs: *names
                terminatedJobs: *names
                unKnowJobs: *names
                jobStatusList:
                  type: array
                  items:
                    type: object
                    properties:
                      name: { type: string }
                      state: { type: string }
                      startTimestamp: &time
                        type: string
                        format: date-time
                        nullable: true
                      endTimestamp: *time
                      restartCount: &count
                        type: integer
                        format: int32
                        minimum: 0
                        maximum: 2147483647
                      runningHistories:
                        type: array
                        items:
                          type: object
                          properties:
                            state: { type: string }
                            startTimestamp: *time
                            endTimestamp: *time
                conditions:
                  type: object
                  additionalProperties:
                    type: object
                    properties:
                      phase: { type: string }
                      createTime: *time
                      runningDuration: { type: string }
                      taskStatusCount:
                        type: object
                        additionalProperties:
                          type: object
                          properties:
                            phase:
                              type: object
                              additionalProperties: *count
