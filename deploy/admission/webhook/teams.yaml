# Generated from the chart by `make docs`. See docs/reference/teams.md.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  annotations: {admissions.enforcer/disabled: 'true', cert-manager.io/inject-ca-from: volcano-system/vcsched-webhook}
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: webhook}
  name: vcsched-teams
webhooks:
- admissionReviewVersions: [v1]
  clientConfig:
    service: {name: vcsched-webhook, namespace: volcano-system, path: /pods/route}
  failurePolicy: Fail
  matchConditions:
  - {expression: '!(object.spec.?schedulerName.orValue('''') in ["volcano"])', name: names-another-scheduler}
  - {expression: "!(request.userInfo.username in ['system:serviceaccount:kube-system:daemon-set-controller', 'system:kube-controller-manager']\n\
      \  && object.metadata.?ownerReferences.orValue([]).exists(r, r.apiVersion == 'apps/v1' && r.kind == 'DaemonSet'))",
    name: not-of-a-daemonset}
  - {expression: "!('system:nodes' in request.userInfo.?groups.orValue([])\n  && 'kubernetes.io/config.mirror' in object.metadata.?annotations.orValue({}))",
    name: not-a-static-pod}
  - {expression: "size(object.spec.?resourceClaims.orValue([])) > 0 || (object.spec.?containers.orValue([]) + object.spec.?initContainers.orValue([])).exists(c,\n\
      \  [dyn(c).?resources.?requests.orValue({}), dyn(c).?resources.?limits.orValue({})].exists(amounts,\n    amounts.exists(name,\
      \ name.contains('/') && string(amounts[name]) != '0')))\n|| [\"grove.io/podclique\",\"jobset.sigs.k8s.io/replicatedjob-name\"\
      ,\"kueue.x-k8s.io/pod-group-name\",\"leaderworkerset.sigs.k8s.io/worker-index\",\"pod-group.scheduling.sigs.k8s.io\"\
      ,\"ray.io/group\",\"scheduling.x-k8s.io/pod-group\",\"spark-role\",\"training.kubeflow.org/job-role\",\"training.kubeflow.org/replica-type\"\
      ].exists(label, label in object.metadata.?labels.orValue({})) || 'scheduling.k8s.io/group-name' in object.metadata.?annotations.orValue({})\
      \ || has(dyn(object.spec).schedulingGroup) || has(dyn(object.spec).workloadRef)", name: selected}
  name: devices.route-devices.vcsched.volcano.sh
  namespaceSelector:
    matchExpressions:
    - key: vcsched.io/route
      operator: In
      values: [devices]
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values: [kube-system, kube-public, kube-node-lease, volcano-system]
  reinvocationPolicy: IfNeeded
  rules:
  - apiGroups: ['']
    apiVersions: [v1]
    operations: [CREATE]
    resources: [pods]
  sideEffects: None
  timeoutSeconds: 5
- admissionReviewVersions: [v1]
  clientConfig:
    service: {name: vcsched-webhook, namespace: volcano-system, path: /pods/route}
  failurePolicy: Fail
  matchConditions:
  - {expression: '!(object.spec.?schedulerName.orValue('''') in ["volcano"])', name: names-another-scheduler}
  - {expression: "!(request.userInfo.username in ['system:serviceaccount:kube-system:daemon-set-controller', 'system:kube-controller-manager']\n\
      \  && object.metadata.?ownerReferences.orValue([]).exists(r, r.apiVersion == 'apps/v1' && r.kind == 'DaemonSet'))",
    name: not-of-a-daemonset}
  - {expression: "!('system:nodes' in request.userInfo.?groups.orValue([])\n  && 'kubernetes.io/config.mirror' in object.metadata.?annotations.orValue({}))",
    name: not-a-static-pod}
  - {expression: 'true', name: selected}
  name: all.route-all.vcsched.volcano.sh
  namespaceSelector:
    matchExpressions:
    - key: vcsched.io/route
      operator: In
      values: [all]
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values: [kube-system, kube-public, kube-node-lease, volcano-system]
  reinvocationPolicy: IfNeeded
  rules:
  - apiGroups: ['']
    apiVersions: [v1]
    operations: [CREATE]
    resources: [pods]
  sideEffects: None
  timeoutSeconds: 5
- admissionReviewVersions: [v1]
  clientConfig:
    service: {name: vcsched-webhook, namespace: volcano-system, path: /pods/route}
  failurePolicy: Fail
  matchConditions:
  - {expression: '!(object.spec.?schedulerName.orValue('''') in ["volcano"])', name: names-another-scheduler}
  - {expression: "!(request.userInfo.username in ['system:serviceaccount:kube-system:daemon-set-controller', 'system:kube-controller-manager']\n\
      \  && object.metadata.?ownerReferences.orValue([]).exists(r, r.apiVersion == 'apps/v1' && r.kind == 'DaemonSet'))",
    name: not-of-a-daemonset}
  - {expression: "!('system:nodes' in request.userInfo.?groups.orValue([])\n  && 'kubernetes.io/config.mirror' in object.metadata.?annotations.orValue({}))",
    name: not-a-static-pod}
  - {expression: 'true', name: selected}
  name: teams.route-all.vcsched.volcano.sh
  namespaceSelector:
    matchExpressions:
    - {key: vcsched.io/team, operator: Exists}
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values: [kube-system, kube-public, kube-node-lease, volcano-system]
  reinvocationPolicy: IfNeeded
  rules:
  - apiGroups: ['']
    apiVersions: [v1]
    operations: [CREATE]
    resources: [pods]
  sideEffects: None
  timeoutSeconds: 5
- admissionReviewVersions: [v1]
  clientConfig:
    service: {name: vcsched-webhook, namespace: volcano-system, path: /authors}
  failurePolicy: Fail
  matchConditions:
  - {expression: "[(request.kind.kind == 'Pod' || !(request.kind.group in ['', 'apps', 'batch']) ? dyn(object).?metadata :\
      \ request.kind.kind == 'CronJob' ? dyn(object).?spec.?jobTemplate.?spec.?template.?metadata : dyn(object).?spec.?template.?metadata).orValue({})].map(m,\
      \ [m.?annotations[?'vcsched.io/user'].orValue(''), m.?labels[?'vcsched.io/user'].orValue('')].filter(name, name != '')\
      \ )[0][?0].orValue('') == '' && (request.operation == 'UPDATE' ? [(request.kind.kind == 'Pod' || !(request.kind.group\
      \ in ['', 'apps', 'batch']) ? dyn(oldObject).?metadata : request.kind.kind == 'CronJob' ? dyn(oldObject).?spec.?jobTemplate.?spec.?template.?metadata\
      \ : dyn(oldObject).?spec.?template.?metadata).orValue({})].map(m, [m.?annotations[?'vcsched.io/user'].orValue(''), m.?labels[?'vcsched.io/user'].orValue('')].filter(name,\
      \ name != '') )[0][?0].orValue('') != '' : !(request.userInfo.username.startsWith('system:serviceaccount:') && request.kind.kind\
      \ == 'Pod' && 'hub.jupyter.org/username' in object.metadata.?annotations.orValue({}))) && !(request.userInfo.username.startsWith('system:')\
      \ && (\n  authorizer.group(request.resource.group).resource(request.resource.resource).check('create').allowed()\n \
      \ || object.metadata.?ownerReferences.orValue([]).filter(r, r.?controller.orValue(false)).exists(r,\n    r.uid in request.userInfo.?extra[?'authentication.kubernetes.io/pod-uid'].orValue([])\n\
      \    || authorizer.group(r.apiVersion.contains('/') ? r.apiVersion.split('/')[0] : '').resource(r.kind.lowerAscii()\
      \ + 's')\n         .subresource('status').namespace(request.namespace).check('update').allowed())))", name: lacks-its-author}
  name: all.authors.vcsched.volcano.sh
  namespaceSelector:
    matchExpressions:
    - key: vcsched.io/route
      operator: In
      values: [all]
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values: [kube-system, kube-public, kube-node-lease, volcano-system]
  reinvocationPolicy: IfNeeded
  rules:
  - apiGroups: ['']
    apiVersions: ['*']
    operations: [CREATE, UPDATE]
    resources: [pods, replicationcontrollers]
  - apiGroups: [apps]
    apiVersions: ['*']
    operations: [CREATE, UPDATE]
    resources: [daemonsets, deployments, replicasets, statefulsets]
  - apiGroups: [batch, argoproj.io, batch.volcano.sh, flow.volcano.sh, jobset.x-k8s.io, kubeflow.org, leaderworkerset.x-k8s.io,
      ray.io, scheduler.grove.io, scheduling.k8s.io, scheduling.volcano.sh, scheduling.x-k8s.io, serving.knative.dev, sparkoperator.k8s.io,
      tekton.dev, trainer.kubeflow.org, workspace.devfile.io]
    apiVersions: ['*']
    operations: [CREATE, UPDATE]
    resources: ['*']
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 5
- admissionReviewVersions: [v1]
  clientConfig:
    service: {name: vcsched-webhook, namespace: volcano-system, path: /authors}
  failurePolicy: Fail
  matchConditions:
  - {expression: "[(request.kind.kind == 'Pod' || !(request.kind.group in ['', 'apps', 'batch']) ? dyn(object).?metadata :\
      \ request.kind.kind == 'CronJob' ? dyn(object).?spec.?jobTemplate.?spec.?template.?metadata : dyn(object).?spec.?template.?metadata).orValue({})].map(m,\
      \ [m.?annotations[?'vcsched.io/user'].orValue(''), m.?labels[?'vcsched.io/user'].orValue('')].filter(name, name != '')\
      \ )[0][?0].orValue('') == '' && (request.operation == 'UPDATE' ? [(request.kind.kind == 'Pod' || !(request.kind.group\
      \ in ['', 'apps', 'batch']) ? dyn(oldObject).?metadata : request.kind.kind == 'CronJob' ? dyn(oldObject).?spec.?jobTemplate.?spec.?template.?metadata\
      \ : dyn(oldObject).?spec.?template.?metadata).orValue({})].map(m, [m.?annotations[?'vcsched.io/user'].orValue(''), m.?labels[?'vcsched.io/user'].orValue('')].filter(name,\
      \ name != '') )[0][?0].orValue('') != '' : !(request.userInfo.username.startsWith('system:serviceaccount:') && request.kind.kind\
      \ == 'Pod' && 'hub.jupyter.org/username' in object.metadata.?annotations.orValue({}))) && !(request.userInfo.username.startsWith('system:')\
      \ && (\n  authorizer.group(request.resource.group).resource(request.resource.resource).check('create').allowed()\n \
      \ || object.metadata.?ownerReferences.orValue([]).filter(r, r.?controller.orValue(false)).exists(r,\n    r.uid in request.userInfo.?extra[?'authentication.kubernetes.io/pod-uid'].orValue([])\n\
      \    || authorizer.group(r.apiVersion.contains('/') ? r.apiVersion.split('/')[0] : '').resource(r.kind.lowerAscii()\
      \ + 's')\n         .subresource('status').namespace(request.namespace).check('update').allowed())))", name: lacks-its-author}
  name: devices.authors.vcsched.volcano.sh
  namespaceSelector:
    matchExpressions:
    - key: vcsched.io/route
      operator: In
      values: [devices]
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values: [kube-system, kube-public, kube-node-lease, volcano-system]
  reinvocationPolicy: IfNeeded
  rules:
  - apiGroups: ['']
    apiVersions: ['*']
    operations: [CREATE, UPDATE]
    resources: [pods, replicationcontrollers]
  - apiGroups: [apps]
    apiVersions: ['*']
    operations: [CREATE, UPDATE]
    resources: [daemonsets, deployments, replicasets, statefulsets]
  - apiGroups: [batch, argoproj.io, batch.volcano.sh, flow.volcano.sh, jobset.x-k8s.io, kubeflow.org, leaderworkerset.x-k8s.io,
      ray.io, scheduler.grove.io, scheduling.k8s.io, scheduling.volcano.sh, scheduling.x-k8s.io, serving.knative.dev, sparkoperator.k8s.io,
      tekton.dev, trainer.kubeflow.org, workspace.devfile.io]
    apiVersions: ['*']
    operations: [CREATE, UPDATE]
    resources: ['*']
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 5
- admissionReviewVersions: [v1]
  clientConfig:
    service: {name: vcsched-webhook, namespace: volcano-system, path: /authors}
  failurePolicy: Fail
  matchConditions:
  - {expression: "[(request.kind.kind == 'Pod' || !(request.kind.group in ['', 'apps', 'batch']) ? dyn(object).?metadata :\
      \ request.kind.kind == 'CronJob' ? dyn(object).?spec.?jobTemplate.?spec.?template.?metadata : dyn(object).?spec.?template.?metadata).orValue({})].map(m,\
      \ [m.?annotations[?'vcsched.io/user'].orValue(''), m.?labels[?'vcsched.io/user'].orValue('')].filter(name, name != '')\
      \ )[0][?0].orValue('') == '' && (request.operation == 'UPDATE' ? [(request.kind.kind == 'Pod' || !(request.kind.group\
      \ in ['', 'apps', 'batch']) ? dyn(oldObject).?metadata : request.kind.kind == 'CronJob' ? dyn(oldObject).?spec.?jobTemplate.?spec.?template.?metadata\
      \ : dyn(oldObject).?spec.?template.?metadata).orValue({})].map(m, [m.?annotations[?'vcsched.io/user'].orValue(''), m.?labels[?'vcsched.io/user'].orValue('')].filter(name,\
      \ name != '') )[0][?0].orValue('') != '' : !(request.userInfo.username.startsWith('system:serviceaccount:') && request.kind.kind\
      \ == 'Pod' && 'hub.jupyter.org/username' in object.metadata.?annotations.orValue({}))) && !(request.userInfo.username.startsWith('system:')\
      \ && (\n  authorizer.group(request.resource.group).resource(request.resource.resource).check('create').allowed()\n \
      \ || object.metadata.?ownerReferences.orValue([]).filter(r, r.?controller.orValue(false)).exists(r,\n    r.uid in request.userInfo.?extra[?'authentication.kubernetes.io/pod-uid'].orValue([])\n\
      \    || authorizer.group(r.apiVersion.contains('/') ? r.apiVersion.split('/')[0] : '').resource(r.kind.lowerAscii()\
      \ + 's')\n         .subresource('status').namespace(request.namespace).check('update').allowed())))", name: lacks-its-author}
  name: teams.authors.vcsched.volcano.sh
  namespaceSelector:
    matchExpressions:
    - {key: vcsched.io/team, operator: Exists}
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values: [kube-system, kube-public, kube-node-lease, volcano-system]
  reinvocationPolicy: IfNeeded
  rules:
  - apiGroups: ['']
    apiVersions: ['*']
    operations: [CREATE, UPDATE]
    resources: [pods, replicationcontrollers]
  - apiGroups: [apps]
    apiVersions: ['*']
    operations: [CREATE, UPDATE]
    resources: [daemonsets, deployments, replicasets, statefulsets]
  - apiGroups: [batch, argoproj.io, batch.volcano.sh, flow.volcano.sh, jobset.x-k8s.io, kubeflow.org, leaderworkerset.x-k8s.io,
      ray.io, scheduler.grove.io, scheduling.k8s.io, scheduling.volcano.sh, scheduling.x-k8s.io, serving.knative.dev, sparkoperator.k8s.io,
      tekton.dev, trainer.kubeflow.org, workspace.devfile.io]
    apiVersions: ['*']
    operations: [CREATE, UPDATE]
    resources: ['*']
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 5
