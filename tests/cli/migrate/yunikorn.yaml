apiVersion: v1
kind: ConfigMap
metadata: { name: yunikorn-configs, namespace: default }
data:
  queues.yaml: |
    partitions:
      - name: default
        placementrules: [{ name: tag, value: namespace, create: true }]
        queues:
          - name: root
            submitacl: "*"
            queues:
              - name: Data_Eng
                resources:
                  max: { vcore: 20, memory: 64Gi }
                queues:
                  - name: dev
                    maxapplications: 5
                    resources:
                      guaranteed: { vcore: 1500m, memory: 1G }
                  - name: prod
                    properties: { preemption.policy: disabled, application.sort.policy: fair }
                    resources:
                      guaranteed: { vcore: 8 }
              - name: web
                queues:
                  - name: dev
