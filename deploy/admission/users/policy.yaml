# People may write only their own name into vcsched.io/user. Controllers copy it from templates, so those are checked too.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: vcsched-users
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { operations: [CREATE, UPDATE], apiVersions: ["*"], apiGroups: [""], resources: [pods, replicationcontrollers] }
      - operations: [CREATE, UPDATE]
        apiVersions: ["*"]
        apiGroups: [apps]
        resources: [daemonsets, deployments, replicasets, statefulsets]
      - operations: [CREATE, UPDATE]
        apiVersions: ["*"]
        apiGroups:
          - batch
          - argoproj.io
          - batch.volcano.sh
          - flow.volcano.sh
          - jobset.x-k8s.io
          - kubeflow.org
          - leaderworkerset.x-k8s.io
          - ray.io
          - scheduler.grove.io
          - scheduling.k8s.io
          - scheduling.volcano.sh
          - scheduling.x-k8s.io
          - serving.knative.dev
          - sparkoperator.k8s.io
          - tekton.dev
          - trainer.kubeflow.org
          - workspace.devfile.io
        resources: ["*"]
        scope: Namespaced
  matchConditions: # they make most requests, and would pass `isController`
    - name: not-by-the-control-plane
      expression: >-
        !request.userInfo.username.startsWith('system:serviceaccount:kube-system:')
        && request.userInfo.username != 'system:kube-controller-manager'
  # Each variable up to `names` is a list with an entry for the new object and, in an update, one for the old.
  variables:
    - name: objects
      expression: "[dyn(object), dyn(oldObject)].filter(o, o != null)"
    # The object, and the workloads that it is a template for.
    - name: workloads
      expression: >-
        variables.objects.map(o, [o, o.?spec.?jobTemplate.orValue({}), o.?spec.?template.orValue({})]
          + ['rayClusterSpec', 'rayClusterConfig', 'workflowSpec', 'template'].map(k, dyn({'spec': o.?spec[?k].orValue({})}))
          + o.?spec.?replicatedJobs.orValue([]).map(j, j.?template.orValue({}))
          + o.?spec.?template.?spec.?replicatedJobs.orValue([]).map(j, j.?template.orValue({}))
          + o.?spec.?flows.orValue([]).map(f, dyn({'spec': f.?patch.?jobSpec.orValue({})})))
    # For each workload, the parts that have metadata or a pod template.
    - name: parts
      expression: >-
        variables.workloads.map(all, all.filter(w, type(w) == map && type(w.?spec.orValue({})) == map).map(w,
          size(w.?spec.orValue({})) == 0 ? [w] : [w, w.spec]
          + ['driver', 'executor', 'headGroupSpec', 'podMetadata', 'workflowMetadata', 'submitterPodTemplate']
              .map(k, k in w.spec, w.spec[k])
          + ['leaderTemplate', 'workerTemplate'].map(k, has(w.spec.leaderWorkerTemplate), w.spec.leaderWorkerTemplate[?k].orValue({}))
          + ['tasks', 'workerGroupSpecs', 'templates', 'podTemplateOverrides']
              .map(k, k in w.spec && type(w.spec[k]) == list, w.spec[k])[?0].orValue([])
          + ['pytorch', 'tf', 'mpi', 'xgb', 'paddle', 'jax'].map(k, k + 'ReplicaSpecs')
              .map(k, k in w.spec, w.spec[k].map(role, w.spec[k][role]))[?0].orValue([])))
    # JupyterHub, which acts as a service account, names its users with a key of its own.
    - name: mayBeHub
      expression: request.userInfo.username.startsWith('system:serviceaccount:')
    - name: keys
      expression: "['vcsched.io/user'] + (variables.mayBeHub ? [] : ['hub.jupyter.org/username'])"
    # Joined and split again, because Kubernetes 1.30 cannot flatten lists. A line end within a name is spelled out first,
    # or that name would pass as its lines.
    - name: names
      expression: >-
        variables.parts.map(all, all.map(parts, parts.map(p, type(p) == map && size(p) > 0,
          [p, p.?metadata.orValue({}), p.?template.?metadata.orValue({})].map(m, type(m) == map,
            (has(m.annotations) && type(m.annotations) == map
              ? variables.keys.map(k, k in m.annotations, string(m.annotations[k]).replace('\n', '<line end>')).join('\n') : '')
            + '\n' + (has(m.labels) && type(m.labels) == map
              ? string(m.labels[?'vcsched.io/user'].orValue('')).replace('\n', '<line end>') : '')
          ).join('\n')).join('\n')).join('\n').split('\n').filter(name, name != ''))
    - name: others
      expression: >-
        variables.names[0].filter(name, name != request.userInfo.username && !(oldObject != null && name in variables.names[1])
          && !(variables.mayBeHub && object.metadata.?annotations[?'hub.jupyter.org/username'].orValue('') == name))
    # A system account that creates such objects in all namespaces, writes the status of the owner, or is the owning pod.
    # The chart uses this expression in a match condition too, so it reads no other variable.
    - name: isController
      expression: >-
        request.userInfo.username.startsWith('system:') && (
          authorizer.group(request.resource.group).resource(request.resource.resource).check('create').allowed()
          || object.metadata.?ownerReferences.orValue([]).filter(r, r.?controller.orValue(false)).exists(r,
            r.uid in request.userInfo.?extra[?'authentication.kubernetes.io/pod-uid'].orValue([])
            || authorizer.group(r.apiVersion.contains('/') ? r.apiVersion.split('/')[0] : '').resource(r.kind.lowerAscii() + 's')
                 .subresource('status').namespace(request.namespace).check('update').allowed()))
  validations:
    - expression: >-
        size(variables.others) == 0 || variables.isController
        || authorizer.group('vcsched.io').resource('users').namespace(request.namespace).check('impersonate').allowed()
      messageExpression: >-
        'vcsched.io/user is ' + variables.others[0] + ', but you are ' + request.userInfo.username
        + '; write your own name or remove it'
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: vcsched-users
spec:
  policyName: vcsched-users
  validationActions: [Deny]
