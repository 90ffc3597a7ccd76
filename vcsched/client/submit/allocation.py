"""Converts a Slurm script's numbers of nodes, tasks and GPUs into a number of pods and GPUs per pod.

`tests/cli/slurm` compares the results with real Slurm.
"""

from typing import NamedTuple


def _parts(whole: int, size: int) -> int:
    """Return `whole / size` rounded up, or 0 if `size` is 0, as for a directive that the script lacks."""
    return -(-whole // size) if size else 0


class Counts(NamedTuple):
    """The numbers of nodes, Slurm tasks and GPUs in a script's `#SBATCH` lines, with 0 for any that is not given.

    `tasks` and `gpus` are totals for the whole job.
    """

    least_nodes: int = 0
    most_nodes: int = 0
    tasks: int = 0
    tasks_per_node: int = 0
    tasks_per_gpu: int = 0
    gpus: int = 0
    gpus_per_node: int = 0
    gpus_per_task: int = 0

    @property
    def _stated_tasks(self) -> int:
        return self.gpus * self.tasks_per_gpu or self.tasks or _parts(self.gpus, self.gpus_per_task)

    def pods(self) -> int:
        """Return the fewest pods that can hold all Slurm tasks and GPUs.

        As in Slurm, the job gets no more pods than it has tasks, even if --nodes asks for more.
        """
        tasks = self._stated_tasks
        gpus = max(self.gpus, tasks * self.gpus_per_task, _parts(tasks, self.tasks_per_gpu))
        least = min(self.least_nodes, tasks or self.least_nodes)
        needed = max(1, least, _parts(tasks, self.tasks_per_node), _parts(gpus, self.gpus_per_node))
        return min(needed, self.most_nodes or needed)

    def all_tasks(self, pods: int) -> int:
        """Return the number of tasks in all pods together."""
        in_each = self.tasks_per_node or self.gpus_per_node * self.tasks_per_gpu
        return max(pods, self._stated_tasks or in_each * pods)

    def tasks_of_pod(self, pods: int) -> int:
        """Return the number of Slurm tasks in the first of `pods` pods. Later pods may have one task less."""
        return _parts(self.all_tasks(pods), pods)

    def gpus_of_pod(self, pods: int) -> int:
        """Return the number of GPUs for each pod.

        If directives imply different numbers, use the largest, so that every directive is satisfied.
        """
        tasks = self.tasks_of_pod(pods)
        for_tasks = tasks * self.gpus_per_task, _parts(tasks, self.tasks_per_gpu)
        return max(self.gpus_per_node, _parts(self.gpus, pods), *for_tasks)

    def pods_with_at_most(self, gpus: int) -> int:
        """Return the smallest number of pods among which the job's GPUs divide evenly, with at most `gpus` per pod.

        Return 0 if there is no such number.
        """
        total = self.gpus_of_pod(1)
        sizes = (size for size in range(gpus, 0, -1) if total % size == 0 and self.gpus_of_pod(total // size) == size)
        pods = total // next(sizes, total + 1)
        return pods if pods <= (self._stated_tasks or pods) else 0  # each node needs a task
