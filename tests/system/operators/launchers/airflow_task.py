"""Runs in Airflow's environment: executes one KubernetesPodOperator.

Arguments: the task's name, and the `default_args` of its DAG as JSON.
"""

import json
import sys
from unittest.mock import Mock

from airflow.providers.cncf.kubernetes.operators.pod import KubernetesPodOperator
from airflow.sdk import DAG

name, settings = sys.argv[1:]
with DAG("flow", default_args=json.loads(settings)) as dag:
    task = KubernetesPodOperator(task_id=name, name=name, kubernetes_conn_id=None, in_cluster=False)
instance = Mock(dag_id="flow", task_id=name, map_index=-1, try_number=1, stats_tags={})
task.execute({"ti": instance, "task_instance": instance, "run_id": "run", "dag": dag})
