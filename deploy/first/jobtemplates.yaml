# JobTemplate: a vcjob spec that JobFlows refer to (spec/09-controllers.md §12).
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: jobtemplates.flow.volcano.sh
  annotations:
    helm.sh/resource-policy: keep # deleting a CRD deletes all of its objects
spec:
  group: flow.volcano.sh
  scope: Namespaced
  names:
    kind: JobTemplate
    listKind: JobTemplateList
    plural: jobtemplates
    singular: jobtemplate
    shortNames: [jt]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: AGE, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          description: A job spec that the steps of JobFlows are created from.
          type: object
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            spec:
              description: The spec of the jobs; see `kubectl explain vcjob.spec`.
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              properties:
                jobDependsOnList:
                  description: The jobs that were created from this template.
                  type: array
                  items: { type: string }
