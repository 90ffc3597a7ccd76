"""`vcsched submit --dry-run`: prints a job's manifest, and says whether the job would start."""

import json
import sys
from typing import Any, override

import click
import yaml

from vcsched.cli.common.output import show
from vcsched.cli.plan import job_lines
from vcsched.client.access.asking import ask
from vcsched.client.access.cluster import connected
from vcsched.client.errors import AccessError, UnavailableError
from vcsched.client.notes import say
from vcsched.client.submit import checks
from vcsched.client.submit.creation import name_user, user_of
from vcsched.client.submit.spec import JobSpec
from vcsched.client.submit.submission import prepare, refusals
from vcsched.client.workloads import deferral

_WIDTH = 110


class _Compact(yaml.SafeDumper):
    """Writes what is short on one line, and a script as it is."""

    @override
    def represent_data(self, data: Any) -> yaml.Node:
        node: yaml.Node = super().represent_data(data)
        if isinstance(node, yaml.CollectionNode):
            node.flow_style = len(flat := json.dumps(data).replace('"', "")) <= _WIDTH and "\\n" not in flat
        elif isinstance(node, yaml.ScalarNode) and "\n" in node.value:
            node.style = "|"
        return node


def try_only(spec: JobSpec, output: str) -> None:
    """Print what `submit` would create. Exit with 1 if the job would wait."""
    prepared, refused, user = None, [], ""
    try:
        with connected() as cluster:
            prepared = prepare(spec, cluster)
            refused, user = refusals(prepared, cluster), user_of(cluster)
            deferral.defer(cluster, prepared.job)
    except AccessError, UnavailableError:  # --daemon needs no kubeconfig
        pass
    spec, objects, _, totals = prepared or prepare(spec, None)
    if output == "json":
        show({"apiVersion": "v1", "kind": "List", "items": objects}, output, lambda *_: [])
    elif output == "name":
        click.echo(f"job.batch/{spec.name}")
    else:
        click.echo(
            yaml.dump_all(objects, Dumper=_Compact, sort_keys=False, width=sys.maxsize, allow_unicode=True), nl=False
        )
    name_user(objects[0], user)  # only now, because another user may apply the printed manifest
    planned = ask("/plan", {"namespace": spec.namespace, "for": "submit"}, yaml.safe_dump_all(objects, sort_keys=False))
    for line in () if refused else job_lines([each for each in planned if each.get("job")], output == "wide"):
        say(line)
    if never := "; ".join(refused) or checks.with_remedy(planned[0], spec, totals):
        say(f"the job cannot run: {never}")
    if never or not all(each["starts"] for each in planned):
        raise SystemExit(1)
