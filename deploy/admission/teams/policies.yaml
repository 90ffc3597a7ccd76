# Generated from the chart by `make docs`. See docs/reference/teams.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vcsched-user
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: user}
rules:
- apiGroups: [scheduling.volcano.sh]
  resources: [podgroups]
  verbs: [get, list, watch]
- apiGroups: [batch, batch.volcano.sh]
  resources: [jobs]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: ['']
  resources: [services]
  verbs: [create, create-headless]
- apiGroups: [batch, batch.volcano.sh]
  resources: [jobs/status]
  verbs: [get]
- apiGroups: [bus.volcano.sh]
  resources: [commands]
  verbs: [create]
- apiGroups: [batch.volcano.sh]
  resources: [jobs/status]
  verbs: [update, abort]
- apiGroups: ['']
  resources: [pods, pods/log, events]
  verbs: [get, list, watch]
- apiGroups: ['']
  resources: [persistentvolumeclaims]
  verbs: [get, list]
- apiGroups: ['']
  resources: [namespaces]
  verbs: [get]
- apiGroups: ['']
  resources: [limitranges, resourcequotas]
  verbs: [list]
- apiGroups: ['']
  resources: [serviceaccounts]
  resourceNames: [default]
  verbs: [get]
- apiGroups: ['']
  resources: [pods/exec]
  verbs: [get, create]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-abort
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: abort}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [batch.volcano.sh]
      apiVersions: ['*']
      operations: [UPDATE]
      resources: [jobs/status]
  matchConditions:
  - {name: by-a-member, expression: 'request.userInfo.username != ''system:serviceaccount:volcano-system:vcsched-controllers''
      && authorizer.requestResource.check(''abort'').allowed() && !authorizer.requestResource.check(''patch'').allowed()'}
  variables:
  - {name: new, expression: 'dyn(object).?status.orValue({})'}
  - {name: old, expression: 'dyn(oldObject).?status.orValue({})'}
  validations:
  - {expression: 'variables.old.?state.?phase.orValue('''') in [''Pending'', ''Running'', ''Restarting'', ''Aborting'', ''Aborted'']',
    message: 'the job has ended, or its controller has not seen it yet; it can only be deleted', reason: Forbidden}
  - {expression: 'variables.new.?state.?phase.orValue('''') == ''Aborted'' && has(variables.old.state) && size(variables.new)
      == size(variables.old) && size(variables.new.state) == size(variables.old.state) && variables.new.all(key, key == ''state''
      || variables.old[?key] == variables.new[?key]) && variables.new.state.all(key, key == ''phase'' || variables.old.state[?key]
      == variables.new.state[?key])', message: you may only set status.state.phase to Aborted, reason: Forbidden}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-user-services
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: user}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ['']
      apiVersions: [v1]
      operations: [CREATE]
      resources: [services]
  validations:
  - {expression: '(object.spec.?clusterIP.orValue('''') == ''None'' && size(object.spec.?externalIPs.orValue([])) == 0) ||
      !authorizer.requestResource.check(''create-headless'').allowed() || authorizer.requestResource.check(''update'').allowed()',
    message: 'you may only create headless Services, which have clusterIP: None and no externalIPs', reason: Forbidden}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-route-devices
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ['']
      apiVersions: [v1]
      resources: [pods]
      operations: [CREATE]
  matchConditions:
  - {name: not-of-a-daemonset, expression: "!(request.userInfo.username in ['system:serviceaccount:kube-system:daemon-set-controller',\
      \ 'system:kube-controller-manager']\n  && object.metadata.?ownerReferences.orValue([]).exists(r, r.apiVersion == 'apps/v1'\
      \ && r.kind == 'DaemonSet'))"}
  - {name: not-a-static-pod, expression: "!('system:nodes' in request.userInfo.?groups.orValue([])\n  && 'kubernetes.io/config.mirror'\
      \ in object.metadata.?annotations.orValue({}))"}
  - {name: selected, expression: "size(object.spec.?resourceClaims.orValue([])) > 0 || (object.spec.?containers.orValue([])\
      \ + object.spec.?initContainers.orValue([])).exists(c,\n  [dyn(c).?resources.?requests.orValue({}), dyn(c).?resources.?limits.orValue({})].exists(amounts,\n\
      \    amounts.exists(name, name.contains('/') && string(amounts[name]) != '0')))\n|| [\"grove.io/podclique\",\"jobset.sigs.k8s.io/replicatedjob-name\"\
      ,\"kueue.x-k8s.io/pod-group-name\",\"leaderworkerset.sigs.k8s.io/worker-index\",\"pod-group.scheduling.sigs.k8s.io\"\
      ,\"ray.io/group\",\"scheduling.x-k8s.io/pod-group\",\"spark-role\",\"training.kubeflow.org/job-role\",\"training.kubeflow.org/replica-type\"\
      ].exists(label, label in object.metadata.?labels.orValue({})) || 'scheduling.k8s.io/group-name' in object.metadata.?annotations.orValue({})\
      \ || has(dyn(object.spec).schedulingGroup) || has(dyn(object.spec).workloadRef)"}
  validations:
  - {expression: 'object.spec.?nodeName.orValue('''') == ''''', message: 'spec.nodeName is set, but in this namespace the
      pod must wait in a queue; choose the node with a nodeSelector for kubernetes.io/hostname', reason: Forbidden}
  - {expression: 'object.spec.?schedulerName.orValue('''') in ["volcano"]', message: 'in this namespace the pod must wait
      in a queue, but it could not be routed there; set spec.schedulerName to volcano', reason: Forbidden}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-route-all
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ['']
      apiVersions: [v1]
      resources: [pods]
      operations: [CREATE]
  matchConditions:
  - {name: not-of-a-daemonset, expression: "!(request.userInfo.username in ['system:serviceaccount:kube-system:daemon-set-controller',\
      \ 'system:kube-controller-manager']\n  && object.metadata.?ownerReferences.orValue([]).exists(r, r.apiVersion == 'apps/v1'\
      \ && r.kind == 'DaemonSet'))"}
  - {name: not-a-static-pod, expression: "!('system:nodes' in request.userInfo.?groups.orValue([])\n  && 'kubernetes.io/config.mirror'\
      \ in object.metadata.?annotations.orValue({}))"}
  - {name: selected, expression: 'true'}
  validations:
  - {expression: 'object.spec.?nodeName.orValue('''') == ''''', message: 'spec.nodeName is set, but in this namespace the
      pod must wait in a queue; choose the node with a nodeSelector for kubernetes.io/hostname', reason: Forbidden}
  - {expression: 'object.spec.?schedulerName.orValue('''') in ["volcano"]', message: 'in this namespace the pod must wait
      in a queue, but it could not be routed there; set spec.schedulerName to volcano', reason: Forbidden}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-route-bindings
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ['']
      apiVersions: [v1]
      resources: [pods/binding, bindings]
      operations: [CREATE]
  matchConditions:
  - {name: not-by-this-scheduler, expression: 'request.userInfo.username != ''system:serviceaccount:volcano-system:vcsched-scheduler'''}
  validations:
  - {expression: authorizer.group('').resource('pods').subresource('binding').check('create').allowed(), message: 'in this
      namespace pods must wait in a queue, so only the cluster''s schedulers may bind them', reason: Forbidden}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-route-label
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchExpressions:
      - {key: vcsched.io/route, operator: Exists}
    resourceRules:
    - apiGroups: ['']
      apiVersions: [v1]
      resources: [namespaces]
      operations: [CREATE, UPDATE]
  variables:
  - {name: value, expression: 'object.metadata.?labels[?''vcsched.io/route''].orValue(''all'')'}
  validations:
  - {expression: 'variables.value in [''devices'', ''all''] || (oldObject != null && oldObject.metadata.?labels[?''vcsched.io/route''].orValue(''all'')
      == variables.value)', messageExpression: '''label vcsched.io/route is "'' + variables.value + ''"; it must be devices
      or all'''}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-team-classes
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: team}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ['']
      apiVersions: [v1]
      resources: [pods]
      operations: [CREATE]
    - apiGroups: [batch, batch.volcano.sh, scheduling.volcano.sh]
      apiVersions: ['*']
      resources: [jobs, podgroups]
      operations: [CREATE]
  variables:
  - {name: classes, expression: '[dyn(object).?spec.?priorityClassName.orValue(''''), dyn(object).?spec.?template.?spec.?priorityClassName.orValue('''')]
      .filter(name, name.startsWith(''system-''))'}
  validations:
  - {expression: size(variables.classes) == 0, messageExpression: '''priorityClassName is '' + variables.classes[0] + '',
      but a team may not use the system classes; choose another''', reason: Forbidden}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-team-daemons
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: team}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: ['']
      apiVersions: [v1]
      resources: [pods]
      operations: [CREATE]
  matchConditions:
  - {name: of-a-daemonset, expression: 'object.metadata.?ownerReferences.orValue([]).exists(r, r.apiVersion == ''apps/v1''
      && r.kind == ''DaemonSet'')'}
  validations:
  - {expression: "!(size(object.spec.?resourceClaims.orValue([])) > 0 || (object.spec.?containers.orValue([]) + object.spec.?initContainers.orValue([])).exists(c,\n\
      \  [dyn(c).?resources.?requests.orValue({}), dyn(c).?resources.?limits.orValue({})].exists(amounts,\n    amounts.exists(name,\
      \ name.contains('/') && string(amounts[name]) != '0'))))", message: 'a team''s DaemonSet may not ask for devices, since
      its pods count for no queue; use a Deployment or a Job', reason: Forbidden}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-abort
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: abort}
spec:
  policyName: vcsched-abort
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-user-services
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: user}
spec:
  policyName: vcsched-user-services
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-route-devices.devices
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  policyName: vcsched-route-devices
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
      - key: vcsched.io/route
        operator: In
        values: [devices]
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [kube-system, kube-public, kube-node-lease, volcano-system]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-route-all.all
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  policyName: vcsched-route-all
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
      - key: vcsched.io/route
        operator: In
        values: [all]
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [kube-system, kube-public, kube-node-lease, volcano-system]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-route-all.teams
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  policyName: vcsched-route-all
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
      - {key: vcsched.io/team, operator: Exists}
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [kube-system, kube-public, kube-node-lease, volcano-system]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-route-bindings.all
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  policyName: vcsched-route-bindings
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
      - key: vcsched.io/route
        operator: In
        values: [all]
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [kube-system, kube-public, kube-node-lease, volcano-system]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-route-bindings.devices
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  policyName: vcsched-route-bindings
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
      - key: vcsched.io/route
        operator: In
        values: [devices]
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [kube-system, kube-public, kube-node-lease, volcano-system]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-route-bindings.teams
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  policyName: vcsched-route-bindings
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
      - {key: vcsched.io/team, operator: Exists}
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [kube-system, kube-public, kube-node-lease, volcano-system]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-route-label
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  policyName: vcsched-route-label
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-team-classes.teams
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  policyName: vcsched-team-classes
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
      - {key: vcsched.io/team, operator: Exists}
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [kube-system, kube-public, kube-node-lease, volcano-system]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-team-daemons.teams
  labels: {app.kubernetes.io/name: vcsched, app.kubernetes.io/component: route}
spec:
  policyName: vcsched-team-daemons
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
      - {key: vcsched.io/team, operator: Exists}
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [kube-system, kube-public, kube-node-lease, volcano-system]
