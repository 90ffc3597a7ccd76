# HyperNode: one domain of the network topology (spec/07-plugins-hardware-topology.md §3.1).
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: hypernodes.topology.volcano.sh
  annotations:
    helm.sh/resource-policy: keep # deleting a CRD deletes all of its objects
spec:
  group: topology.volcano.sh
  scope: Cluster
  names:
    kind: HyperNode
    listKind: HyperNodeList
    plural: hypernodes
    singular: hypernode
    shortNames: [hn]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: Tier, type: string, jsonPath: .spec.tier }
        - { name: TierName, type: string, jsonPath: .spec.tierName }
        - { name: NodeCount, type: integer, jsonPath: .status.nodeCount }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          description: Nodes, or other HyperNodes, that are close to each other in the network.
          type: object
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            spec:
              type: object
              required: [tier]
              properties:
                tier:
                  description: Level in the topology; a lower tier has the faster network.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                tierName:
                  type: string
                  maxLength: 253
                members:
                  type: array
                  minItems: 1
                  items:
                    type: object
                    required: [type]
                    properties:
                      type:
                        type: string
                        enum: [Node, HyperNode]
                      selector:
                        type: object
                        x-kubernetes-validations:
                          - rule: has(self.exactMatch) || has(self.regexMatch) || has(self.labelMatch)
                            message: Either ExactMatch or RegexMatch or LabelMatch must be specified
                          - rule: >-
                              (has(self.exactMatch) ? 1 : 0) + (has(self.regexMatch) ? 1 : 0) + (has(self.labelMatch) ? 1 : 0) <= 1
                            message: Only one of ExactMatch, RegexMatch, or LabelMatch can be specified
                        properties:
                          exactMatch:
                            type: object
                            required: [name]
                            properties:
                              name:
                                type: string
                                maxLength: 253
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          regexMatch:
                            type: object
                            required: [pattern]
                            properties:
                              pattern: { type: string, minLength: 1 }
                          labelMatch:
                            description: A label selector; for members of type Node only.
                            type: object
                            x-kubernetes-map-type: atomic
                            properties:
                              matchLabels:
                                type: object
                                additionalProperties: { type: string }
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  required: [key, operator]
                                  properties:
                                    key: { type: string }
                                    operator: { type: string }
                                    values:
                                      type: array
                                      items: { type: string }
            status:
              type: object
              properties:
                nodeCount:
                  description: Number of distinct names that the members match.
                  type: integer
                  format: int64
                  minimum: 0
                conditions:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
