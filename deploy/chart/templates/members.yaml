{{- /* The rights of a team's members in their namespace. `vcsched team add` binds the role, and so does a grant. */}}
{{- if .Values.custom.scheduler_enable }}
{{- /* Helm would fail halfway through an install. Without a cluster, as in `helm template`, lookup finds nothing. */}}
{{- range .Values.user_access.grants }}
{{- if and (ne .namespace $.Release.Namespace) (not (lookup "v1" "Namespace" "" .namespace)) (lookup "v1" "Namespace" "" "kube-system") }}
{{- fail (printf "user_access.grants names the namespace %s, which does not exist; first run: kubectl create namespace %s" .namespace .namespace) }}
{{- end }}
{{- end }}
{{- $user := dict "root" . "component" "user" }}
{{- $name := print .Release.Name "-user" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{ include "vcsched.metadata" (merge (dict "cluster" true) $user) }}
rules:
  - { apiGroups: [scheduling.volcano.sh], resources: [podgroups], verbs: [get, list, watch] }
  # submit, cancel, suspend and resume. Rights for the kinds of operators come with those.
  - { apiGroups: [batch, batch.volcano.sh], resources: [jobs], verbs: [get, list, watch, create, patch, delete] }
  # The verb `create-headless` subjects the user to the policy below.
  - { apiGroups: [""], resources: [services], verbs: [create, create-headless] }
  # Launchers such as TorchX read a job through its status.
  - { apiGroups: [batch, batch.volcano.sh], resources: [jobs/status], verbs: [get] }
  {{- if include "vcsched.isOn" (dict "value" .Values.custom.admission_enable "otherwise" .Values.custom.controller_enable) }}
  # suspend and resume of a vcjob. Without the admission policy for Commands, this right would close any queue.
  - { apiGroups: [bus.volcano.sh], resources: [commands], verbs: [create] }
  # TorchX cancels a vcjob by writing its phase. The verb `abort` subjects the user to the policy of abort.yaml.
  - { apiGroups: [batch.volcano.sh], resources: [jobs/status], verbs: [update, abort] }
  {{- end }}
  - { apiGroups: [""], resources: [pods, pods/log, events], verbs: [get, list, watch] }
  # submit checks that the claims of --volume exist.
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list] }
  # submit fits a job to the namespace's Pod Security label and limits. A RoleBinding opens only its own Namespace.
  - { apiGroups: [""], resources: [namespaces], verbs: [get] }
  - { apiGroups: [""], resources: [limitranges, resourcequotas], verbs: [list] }
  # submit repeats its pull secrets, if a pod needs another one for the runner's image.
  - { apiGroups: [""], resources: [serviceaccounts], resourceNames: [default], verbs: [get] }
  # shell
  - { apiGroups: [""], resources: [pods/exec], verbs: [get, create] }
{{- $services := include "vcsched.metadata" (merge (dict "cluster" true "suffix" "-services") $user) }}
---
# Any other Service would open a port on all nodes, buy a load balancer, or take over an address.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ $services }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [services] }
  validations:
    - expression: >-
        (object.spec.?clusterIP.orValue('') == 'None' && size(object.spec.?externalIPs.orValue([])) == 0)
        || !authorizer.requestResource.check('create-headless').allowed() || authorizer.requestResource.check('update').allowed()
      message: "you may only create headless Services, which have clusterIP: None and no externalIPs"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ $services }}
spec:
  policyName: {{ print $name "-services" | quote }}
  validationActions: [Deny]
{{- range .Values.user_access.grants }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ quote $name }}
  namespace: {{ quote .namespace }}
  labels:
    {{- include "vcsched.labels" $user | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $name }} }
subjects:
  {{- toYaml .subjects | nindent 2 }}
{{- end }}
{{- end }}
