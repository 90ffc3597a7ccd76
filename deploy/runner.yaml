# `vcsched submit` reads from this which image has the runner of scripts. No pod is made from it.
apiVersion: v1
kind: PodTemplate
metadata:
  name: vcsched-runner
  namespace: volcano-system
template:
  spec:
    containers:
      - { name: runner, image: "vcsched:0.6.0" }
