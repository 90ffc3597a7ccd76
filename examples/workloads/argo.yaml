# An Argo workflow. The first step is a job of one pod; the second creates a Job whose three pods start together.
apiVersion: argoproj.io/v1alpha1
kind: Workflow
metadata:
  name: pipeline
  annotations: { scheduling.volcano.sh/queue-name: default }
spec:
  entrypoint: main
  schedulerName: volcano
  templates:
    - name: main
      steps:
        - [{ name: prepare, template: prepare }]
        - [{ name: train, template: train }]
    - name: prepare
      container:
        image: busybox:1.37
        command: [echo, prepared]
        resources:
          requests: { cpu: "1" }
    - name: train
      resource:
        action: create
        setOwnerReference: true
        successCondition: status.succeeded == 3
        failureCondition: status.failed > 0
        manifest: |
          apiVersion: batch/v1
          kind: Job
          metadata: { generateName: pipeline-train- }
          spec:
            completionMode: Indexed
            parallelism: 3
            completions: 3
            podFailurePolicy:
              rules:
                - { action: Ignore, onPodConditions: [{ type: DisruptionTarget, status: "True" }] }
            template:
              spec:
                schedulerName: volcano
                restartPolicy: Never
                containers:
                  - name: train
                    image: busybox:1.37
                    command: [sleep, "10"]
                    resources: { requests: { cpu: "4" } }
