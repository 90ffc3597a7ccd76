# Numatopology: the CPUs of a node, as the agent there reports them (spec/01-model.md §12.4).
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: numatopologies.nodeinfo.volcano.sh
spec:
  group: nodeinfo.volcano.sh
  scope: Cluster
  names:
    kind: Numatopology
    listKind: NumatopologyList
    plural: numatopologies
    singular: numatopology
    shortNames: [numatopo]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - { name: POLICY, type: string, jsonPath: .spec.policies.TopologyManagerPolicy }
        - { name: FREE, type: string, jsonPath: .spec.numares.cpu.allocatable }
        - { name: AGE, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          description: The CPUs of the node with the same name, and which of them the kubelet has given out.
          type: object
          properties:
            apiVersion: { type: string }
            kind: { type: string }
            metadata: { type: object }
            spec:
              description: Written by the agent on the node.
              type: object
              properties:
                policies:
                  description: The kubelet's CPUManagerPolicy and TopologyManagerPolicy.
                  type: object
                  additionalProperties: { type: string }
                resReserved:
                  description: What the kubelet keeps for itself and the system, by resource.
                  type: object
                  additionalProperties: { type: string }
                numares:
                  description: By resource, what is free.
                  type: object
                  additionalProperties:
                    type: object
                    properties:
                      allocatable:
                        description: The numbers of what is free, such as "0,2-4".
                        type: string
                      capacity:
                        description: How many there are.
                        type: integer
                cpuDetail:
                  description: Where each CPU is, by its number.
                  type: object
                  additionalProperties:
                    type: object
                    properties:
                      numa: &number { type: integer, minimum: 0 }
                      socket: *number
                      core: *number
                podAllocations:
                  description: The pods that have been given their share.
                  type: array
                  items:
                    type: object
                    properties:
                      uid: { type: string }
                      name: { type: string }
                      namespace: { type: string }
                      containerAllocations:
                        type: array
                        items:
                          type: object
                          properties:
                            name: { type: string }
                            allocations:
                              description: By resource; of cpu the numbers, of others an amount.
                              type: object
                              additionalProperties: { type: string }
