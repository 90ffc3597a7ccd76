"""A configuration that reserves nodes, for the tests of limits."""

from tests.support.mixed_gpus import CONF

RESERVING = CONF.replace("{{name: priority}}", "{{name: priority}}, {{name: reservation}}")
