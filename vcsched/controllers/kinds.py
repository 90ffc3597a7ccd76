"""The API resources that the controllers read and write."""

from vcsched.kube import objects
from vcsched.kube.keys import TOPOLOGY_GROUP
from vcsched.kube.objects.kinds import KINDS, Resource

POD = KINDS[objects.Pod]
NODE = KINDS[objects.Node]
NAMESPACE = KINDS[objects.Namespace]
SERVICE = KINDS[objects.Service]
CLAIM = KINDS[objects.PersistentVolumeClaim]
PRIORITY_CLASS = KINDS[objects.PriorityClass]
REPLICA_SET = KINDS[objects.ReplicaSet]
STATEFUL_SET = KINDS[objects.StatefulSet]
POD_GROUP = KINDS[objects.PodGroup]
QUEUE = KINDS[objects.Queue]
JOB = KINDS[objects.VolcanoJob]
RESOURCE_QUOTA = KINDS[objects.ResourceQuota]

LIMIT_RANGE = Resource("", "v1", "limitranges", True, "LimitRange")
CONFIG_MAP = Resource("", "v1", "configmaps", True, "ConfigMap")
SECRET = Resource("", "v1", "secrets", True, "Secret")
NETWORK_POLICY = Resource("networking.k8s.io", "v1", "networkpolicies", True, "NetworkPolicy")
DAEMON_SET = Resource("apps", "v1", "daemonsets", True, "DaemonSet")
BATCH_JOB = Resource("batch", "v1", "jobs", True, "Job")
ACCESS_REVIEW = Resource("authorization.k8s.io", "v1", "subjectaccessreviews", False, "SubjectAccessReview")
CRON_JOB = Resource(JOB.group, "v1alpha1", "cronjobs", True, "CronJob")
COMMAND = Resource("bus.volcano.sh", "v1alpha1", "commands", True, "Command")
JOB_FLOW = Resource("flow.volcano.sh", "v1alpha1", "jobflows", True, "JobFlow")
JOB_TEMPLATE = Resource("flow.volcano.sh", "v1alpha1", "jobtemplates", True, "JobTemplate")
HYPER_NODE = Resource(TOPOLOGY_GROUP, "v1alpha1", "hypernodes", False, "HyperNode")
