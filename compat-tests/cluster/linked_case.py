# SPDX-License-Identifier: Apache-2.0
"""Tests of a cluster whose upstream is a standalone broker."""

import os
import pathlib
import shlex
import tempfile
from collections.abc import Mapping

from harness.broker_process import BrokerProcess
from harness.cluster import Cluster, broker_kinds
from harness.cluster_case import ClusterCase


class LinkedCase(ClusterCase):
    upstream: BrokerProcess

    @classmethod
    def start_with_upstream(cls, settings: Mapping[str, object]) -> None:
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        folder = pathlib.Path(cls.enterClassContext(scratch))
        command = shlex.split(os.environ["COMPAT_BROKER"])
        cls.upstream = BrokerProcess(command, folder / "upstream", folder / "upstream.log")
        cls.upstream.start()
        cls.addClassCleanup(cls.upstream.kill)
        linked = {"upstream.bootstrap.servers": cls.upstream.bootstrap, **settings}
        cls.cluster = cls.enterClassContext(Cluster(folder, broker_kinds(), 1, linked))
