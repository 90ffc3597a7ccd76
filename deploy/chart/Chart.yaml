apiVersion: v2
name: vcsched
description: A batch scheduler for Kubernetes with gangs, queues and fair shares, and the controllers for vcjobs
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.30.0-0" # ValidatingAdmissionPolicy
keywords: [batch, gang-scheduling, scheduler, volcano]
annotations:
  licenses: Apache-2.0
