# SPDX-License-Identifier: Apache-2.0
"""What is recorded of a /metrics page."""

import re
from typing import Any

SAMPLE = re.compile(r"(\w+)(?:\{(.*)\})? (\S+)")
LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')


def families(page: str, with_values: str) -> dict[str, Any]:
    """The type and labels of each metric. Samples that match the pattern `with_values` are summed
    by each label separately, so that a new label changes nothing."""
    found: dict[str, Any] = {}
    family: dict[str, Any] = {}
    for line in page.splitlines():
        if line.startswith("# TYPE "):
            name, kind = line.split()[2:]
            family = found[name] = {"type": kind}
        elif sample := SAMPLE.fullmatch(line):
            labels = dict(LABEL.findall(sample[2] or ""))
            family.setdefault("labels", {}).update(dict.fromkeys(labels, True))
            if "le" in labels:
                family.setdefault("buckets", {})[labels["le"]] = True
            elif re.match(f"gneiss_({with_values})", line) and 'topic="_' not in line:
                values = family.setdefault("values", {})
                for key in list(map("=".join, labels.items())) or [""]:
                    values[key] = values.get(key, 0) + float(sample[3])
    return found
