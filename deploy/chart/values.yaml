# Values under `basic` and `custom` have the names of Volcano's chart where they mean the same.
# docs/tasks/install.md explains them. An unknown key is an error.

basic:
  image_registry: "" # where you pushed the image, such as registry.example.com
  scheduler_image_name: vcsched
  controller_image_name: ~ # default: the scheduler's; one image has both
  image_tag_version: ~ # default: the chart's appVersion; an image of an earlier release is refused
  image_pull_policy: IfNotPresent
  image_pull_secret: ""

custom:
  scheduler_enable: true
  # false installs the scheduler alone, for a cluster that keeps Volcano's controllers and webhooks.
  controller_enable: true
  # The admission policies. Default: as controller_enable. Before Kubernetes 1.36, the controllers' webhook replaces the one for
  # interrupted pods (docs/reference/job-commands.md#interrupted-pods).
  admission_enable: ~
  # The policies and the webhook refuse changes to the capability, deserved and guarantee of the queue root.
  admission_root_queue_protection_enable: true
  # The webhook's checks and defaults, for what policies cannot do (docs/scheduling/vcjobs.md#validation).
  webhook_enable: false
  # Helm makes the webhook's certificate; under Argo CD, which would make a new one with each sync, let cert-manager do it.
  webhook_cert_manager: false
  # This release gets the pods of namespaces with the label vcsched.io/team or vcsched.io/route (docs/reference/teams.md).
  # Set it to false in all but one release of a cluster.
  pod_routing_enable: true
  # CRDs that exist and belong to something else are left alone. `helm template` and Argo CD cannot see them: there, the
  # default is as controller_enable. Set it to false if the controllers are on and Volcano's CRDs are to stay.
  crds_enable: ~

  # Requests and limits: burstable, small, medium or large (docs/tasks/install.md#sizes). *_resources replace them.
  cluster_size: burstable
  scheduler_resources: ~
  controller_resources: ~
  history_resources: ~

  scheduler_replicas: 2
  controller_replicas: 2
  leader_elect_enable: true
  priority_class_name: system-cluster-critical
  logging_format: ~ # of all components: text (the default) or json
  # For scrapers that were set up for Volcano: also serve the metrics without TLS and token, on ports 8080 and 8081.
  # Every pod that network_policy.metrics_from admits can then read the names of all jobs (docs/tasks/install.md#monitoring).
  plain_metrics_enable: false

  scheduler_name: ~ # a name or a list of names; default: volcano
  scheduler_config_override: ~ # scheduler.conf, as text or a map; default: deploy/volcano-scheduler.conf
  # For teams that share a cluster: a queue below its share evicts jobs that have borrowed it, whole gangs included. It also
  # brings disruption budgets, a limit on protections and fairness between users (docs/tasks/share-a-cluster.md).
  # It changes the default configuration, so it cannot be combined with scheduler_config_override.
  scheduler_reclaim_enable: false
  # Fairness between users without reclaim: inside a queue, the user who has used the fewest GPUs of late goes first
  # (docs/scheduling/queues.md#fair-share-over-time). It cannot be combined with scheduler_config_override either.
  scheduler_user_fairshare_enable: false
  # Which pods are ended on a dead node, where they may still run (docs/tasks/node-failures.md).
  scheduler_force_delete: ~ # annotated (the default), batch (those of all batch jobs) or never
  # Whether an autoscaler adds nodes (docs/tasks/autoscaling.md).
  scheduler_node_autoscaling: auto # auto (detect Karpenter and the Cluster Autoscaler), true or false
  scheduler_schedule_period: 1s
  # What forms gangs beside Volcano's PodGroups (docs/scheduling/gangs.md). When replacing Volcano, set it to [].
  scheduler_gangs_from: [groups, owners]
  scheduler_workload_kinds: [] # further kinds of owners (docs/scheduling/gangs.md#other-kinds)
  scheduler_kube_api_qps: 2000
  scheduler_kube_api_burst: 2000
  scheduler_feature_gates: ~
  namespace_queue_enable: false # the feature gate NamespaceQueue
  scheduler_log_level: 3
  scheduler_metrics_enable: true
  scheduler_pprof_enable: false
  scheduler_plugins_dir: ""
  scheduler_plugins_configmap: "" # a ConfigMap of *.py files, mounted at scheduler_plugins_dir
  scheduler_extra_args: []
  scheduler_extra_rules: [] # RBAC rules for the kinds that custom plugins read
  ignored_provisioners: ~ # has no effect: CSINodes decide the limits of volumes

  controller_enabled_controllers: "*" # such as "*,-podgroup" or "job,queue"; the role follows
  controller_disabled_job_plugins: [] # without ssh the role has no access to Secrets
  controller_config_override: ~ # HyperNode discovery, as text or a map
  controller_kube_api_qps: ~
  controller_kube_api_burst: ~
  controller_worker_threads: ~
  controller_log_level: ~
  controller_metrics_enable: true
  controller_extra_args: []

  # Job history and accounting (docs/operate/history.md). Default: as controller_enable.
  history_enable: ~
  history_retention_days: ~ # default: 400
  # Delete finished jobs from the cluster, with their pods and logs, so many days after their end. Default: never.
  history_delete_finished_after_days: ~
  # A Prometheus with NVIDIA's DCGM exporter, such as http://prometheus-operated.monitoring:9090. The history then records
  # the load of GPUs, and may end idle jobs (docs/operate/rules.md#idle-gpus).
  history_prometheus_url: ""
  history_prometheus_secret: "" # a Secret with its credentials: the key `token`, or `username` and `password`
  history_database_secret: "" # a Secret whose key `uri` has a PostgreSQL URL; default: SQLite
  # Block storage for SQLite's claim. Default: the cluster's default class. Without either, no history is installed.
  history_storage_class: ""
  history_volume_size: ~ # default: 10Gi

  # A component's own value replaces the default_* one.
  default_affinity: ~ # without one, replicas prefer different nodes
  scheduler_affinity: ~
  controller_affinity: ~
  history_affinity: ~
  default_tolerations: ~
  scheduler_tolerations: ~
  controller_tolerations: ~
  history_tolerations: ~
  default_ns: ~ # nodeSelector
  scheduler_ns: ~
  controller_ns: ~
  history_ns: ~
  default_sc: # the pod's securityContext; on OpenShift without user and group
    runAsNonRoot: true
    runAsUser: 1000
    runAsGroup: 1000
    seccompProfile:
      type: RuntimeDefault
  scheduler_sc: ~
  controller_sc: ~
  history_sc: ~
  default_csc: # the container's securityContext
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop: [ALL]
  scheduler_main_csc: ~
  controller_main_csc: ~
  history_main_csc: ~

  common_labels: ~ # on every object but the CRDs
  scheduler_labels: ~
  controller_labels: ~
  history_labels: ~
  scheduler_podLabels: ~
  controller_podLabels: ~
  history_podLabels: ~

user_access:
  # Who may submit jobs in one namespace (docs/tasks/kubectl.md#users-of-one-namespace), such as
  #   - { namespace: vision, subjects: [{ kind: Group, name: vision-team }] }
  grants: []
  # Who may reach the scheduler, beside those. It answers only about the namespaces whose jobs the user may list.
  may_ask:
    - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated" }

# Port 11253 of each pod serves questions, the page and metrics over TLS (docs/reference/security.md#tls).
tls:
  secret: "" # a Secret with tls.crt, tls.key and ca.crt, which may be rotated; default: vcsched makes its own certificate

service:
  ipFamilyPolicy: ""
  ipFamilies: []

pod_disruption_budget:
  enable: true # for each Deployment with more than one replica

network_policy:
  enable: true
  # NetworkPolicy peers. The kubelet's probes and `kubectl port-forward` need no rule.
  metrics_from:
    - namespaceSelector: {}
  egress: [] # if given, all other egress is denied: include the API server, and DNS, PostgreSQL and Prometheus for the history

monitoring:
  # Default of all three: on if the cluster has the Prometheus operator's CRDs.
  service_monitor_enable: ~
  alerts_enable: ~
  dashboards_enable: ~
  labels: {} # on ServiceMonitors and the PrometheusRule, for Prometheus's selectors
  dashboard_labels:
    grafana_dashboard: "1"
  interval: 30s
  tls_config: {} # the ServiceMonitors' tlsConfig; default: verify the certificate for vcsched-tls.NAMESPACE.svc
  longest_wait_seconds: 3600 # threshold of VcschedGangWaitingLong
  runbook_url: "" # where docs/reference/runbook.md is published; alerts link to their section
