# CronJob (cronvcjob): creates vcjobs on a schedule (spec/09-controllers.md §10).
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: cronjobs.batch.volcano.sh
  annotations:
    helm.sh/resource-policy: keep # deleting a CRD deletes all of its objects
spec:
  group: batch.volcano.sh
  scope: Namespaced
  names:
    kind: CronJob
    listKind: CronJobList
    plural: cronjobs
    singular: cronjob
    shortNames: [cronvcjob, cronvj]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: SCHEDULE, type: string, jsonPath: .spec.schedule }
        - { name: SUSPEND, type: boolean, jsonPath: .spec.suspend }
        - { name: LAST SCHEDULE, type: date, jsonPath: .status.lastScheduleTime }
        - { name: AGE, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          description: Creates a vcjob at each point of a schedule.
          type: object
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            spec:
              type: object
              required: [schedule, jobTemplate]
              properties:
                schedule:
                  description: Five cron fields, a word such as @daily, or @every with a duration.
                  type: string
                  minLength: 1
                timeZone:
                  description: IANA time zone of the schedule. Default is UTC.
                  type: string
                startingDeadlineSeconds:
                  description: A run that is later than this is skipped.
                  type: integer
                  format: int64
                  minimum: 0
                concurrencyPolicy:
                  description: Whether a run starts beside an active one (Allow), waits for it (Forbid) or replaces it (Replace).
                  type: string
                  enum: [Allow, Forbid, Replace]
                  default: Allow
                suspend:
                  type: boolean
                  default: false
                successfulJobsHistoryLimit:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                  default: 3
                failedJobsHistoryLimit:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                  default: 1
                jobTemplate:
                  type: object
                  properties:
                    metadata:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        labels: &strings
                          type: object
                          additionalProperties: { type: string }
                        annotations: *strings
                    spec:
                      description: The spec of the jobs; see `kubectl explain vcjob.spec`.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              properties:
                active:
                  description: The jobs that have not finished.
                  type: array
                  items:
                    type: object
                    properties:
                      apiVersion: { type: string }
                      kind: { type: string }
                      namespace: { type: string }
                      name: { type: string }
                      uid: { type: string }
                      resourceVersion: { type: string }
                      fieldPath: { type: string }
                lastScheduleTime: &time
                  type: string
                  format: date-time
                lastSuccessfulTime: *time
