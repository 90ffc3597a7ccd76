{{- /*
A team's member may update the status of a vcjob, because TorchX cancels that way (members.yaml). This policy refuses
every other change by such a user. Whoever may also patch the status has that right from another role.
*/}}
{{- if .Values.custom.scheduler_enable }}
{{- if include "vcsched.isOn" (dict "value" .Values.custom.admission_enable "otherwise" .Values.custom.controller_enable) }}
{{- $meta := include "vcsched.metadata" (dict "root" . "component" "abort" "cluster" true) }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ $meta }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [batch.volcano.sh], apiVersions: ["*"], operations: [UPDATE], resources: [jobs/status] }
  matchConditions:
    - name: by-a-member
      expression: >-
        request.userInfo.username != {{ printf "'system:serviceaccount:%s:%s-controllers'" .Release.Namespace .Release.Name }}
        && authorizer.requestResource.check('abort').allowed() && !authorizer.requestResource.check('patch').allowed()
  variables:
    - { name: new, expression: "dyn(object).?status.orValue({})" }
    - { name: old, expression: "dyn(oldObject).?status.orValue({})" }
  validations:
    - expression: >-
        variables.old.?state.?phase.orValue('') in ['Pending', 'Running', 'Restarting', 'Aborting', 'Aborted']
      message: the job has ended, or its controller has not seen it yet; it can only be deleted
      reason: Forbidden
    - expression: >-
        variables.new.?state.?phase.orValue('') == 'Aborted' && has(variables.old.state)
        && size(variables.new) == size(variables.old) && size(variables.new.state) == size(variables.old.state)
        && variables.new.all(key, key == 'state' || variables.old[?key] == variables.new[?key])
        && variables.new.state.all(key, key == 'phase' || variables.old.state[?key] == variables.new.state[?key])
      message: you may only set status.state.phase to Aborted
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ $meta }}
spec:
  policyName: {{ print .Release.Name "-abort" | quote }}
  validationActions: [Deny]
{{- end }}
{{- end }}
