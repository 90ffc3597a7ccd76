"""Exits with a message if the installed vcsched is older than the chart. Arguments: the image, the chart's version.

It runs in the image of any version, so it imports nothing from it. `vcsched --version` would print a label that the
image's builder chose.
"""

import re
import sys
from importlib.metadata import version


def numbers(text: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", text)[:3]]


image, needed = sys.argv[1:]
found = version("vcsched")
if numbers(found) < numbers(needed):
    sys.exit(
        f"The image {image} is too old for this chart: it reports vcsched {found}, and the chart needs {needed} or"
        " later. Build the image from the chart's checkout, push it under a tag that no node has cached, and set"
        " basic.image_tag_version to that tag. See docs/tasks/upgrade.md."
    )
