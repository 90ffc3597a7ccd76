# `make site` builds the manual. Paths are relative to the repository, as tests/docs/site_hook.py arranges.
site_name: vcsched
site_dir: build/site
use_directory_urls: false
strict: true
hooks: [tests/docs/site_hook.py]
theme: { name: readthedocs, highlightjs: false, navigation_depth: 2 }
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
nav:
  - Overview: README.md
  - Start here:
      - Tutorial: docs/tasks/tutorial.md
  - Scheduling:
      - Gangs: docs/scheduling/gangs.md
      - Queues and GPU types: docs/scheduling/queues.md
      - Admission and reservation: docs/scheduling/admission.md
      - Eviction: docs/scheduling/eviction.md
      - Placement: docs/scheduling/placement.md
      - Devices and shared GPUs: docs/scheduling/devices.md
      - vcjobs: docs/scheduling/vcjobs.md
  - Concepts:
      - Job dependencies: docs/concepts/dependencies.md
      - Glossary: docs/concepts/glossary.md
  - Set up a cluster:
      - Install: docs/tasks/install.md
      - Replace Volcano: docs/tasks/replace-volcano.md
      - Migrate from Kueue, KAI or YuniKorn: docs/tasks/migrate.md
      - Upgrade and uninstall: docs/tasks/upgrade.md
      - Run beside kube-scheduler: docs/tasks/coexist.md
      - Run with a node autoscaler: docs/tasks/autoscaling.md
      - Share a cluster between teams: docs/tasks/share-a-cluster.md
      - Several clusters: docs/tasks/several-clusters.md
      - Scheduling gates: docs/tasks/scheduling-gates.md
      - Namespace queues: docs/tasks/namespace-queues.md
      - NodeShards: docs/tasks/node-shards.md
  - Run jobs:
      - Submit with kubectl: docs/tasks/kubectl.md
      - Run a script: docs/tasks/scripts.md
      - Run a Slurm script: docs/tasks/slurm.md
      - Shell scripts and Python: docs/tasks/python.md
      - Troubleshoot a pending job: docs/tasks/troubleshoot.md
      - When nodes fail: docs/tasks/node-failures.md
      - PyTorch: docs/tasks/pytorch.md
      - Ray: docs/tasks/ray.md
      - Spark: docs/tasks/spark.md
      - MPI: docs/tasks/mpi.md
      - Argo: docs/tasks/argo.md
      - TorchX, JupyterHub, Airflow, Flyte: docs/tasks/launchers.md
      - Model servers and notebooks: docs/tasks/serving.md
      - Examples: examples/README.md
  - Operate:
      - Set rules for GPU use: docs/operate/rules.md
      - Job history and accounting: docs/operate/history.md
  - Extend:
      - Write a plugin: docs/extend/plugins.md
      - Call an extender: docs/extend/extender.md
      - Use the simulator: docs/extend/simulator.md
  - Detailed rules:
      - Teams: docs/reference/teams.md
      - Dependencies: docs/reference/dependencies.md
      - Search limits and timers: docs/reference/timers.md
  - Reference:
      - Command line: docs/reference/cli.md
      - Job commands: docs/reference/job-commands.md
      - Slurm's options and variables: docs/reference/slurm.md
      - Python client: docs/reference/client.md
      - explain, when, plan and replay: docs/reference/questions.md
      - Configuration: docs/reference/configuration.md
      - Plugin arguments: docs/reference/plugin-arguments.md
      - Annotations and labels: docs/reference/annotations.md
      - Operations: docs/reference/operations.md
      - Security: docs/reference/security.md
      - Metrics: docs/reference/metrics.md
      - Alert runbook: docs/reference/runbook.md
      - Limits: docs/reference/limits.md
      - Compatibility switches: docs/reference/compatibility.md
      - Differences from Volcano: docs/reference/differences.md
      - File formats: docs/reference/formats.md
      - Releases: docs/reference/releases.md
      - Public API: docs/reference/api.md
  - Project:
      - Architecture: docs/architecture.md
      - Design: docs/design.md
      - Reliability: docs/reliability.md
      - Benchmark results: benchmarks/RESULTS.md
      - Benchmark method: benchmarks/README.md
      - Contributing: CONTRIBUTING.md
      - Cluster tests: tests/system/cluster/README.md
      - The week: tests/system/week/README.md
      - The company: tests/system/week/company/README.md
      - Record of decisions: tests/decisions/README.md
      - Changelog: CHANGELOG.md
