# SPDX-License-Identifier: Apache-2.0
"""A real S3 server over TLS, if `minio` is on the PATH."""

import base64
import os
import shutil
import ssl
import unittest
import urllib.request

from harness import backup
from harness.certificates import Authority
from harness.ports import reserve_port
from harness.process import Process
from harness.waiting import wait_until
from tiered_case import ACCESS_KEY, SECRET_KEY, TOPIC, TieredCase, s3_settings


@unittest.skipUnless(shutil.which("minio"), "minio is not installed")
class MinioTest(TieredCase):
    def setUp(self) -> None:
        super().setUp()
        certs = self.folder / "certs"
        certs.mkdir()
        authority = Authority(certs)
        authority.issue("public", "/CN=minio")
        (certs / "public.key").rename(certs / "private.key")
        (self.folder / "minio/bucket").mkdir(parents=True)
        address = f"127.0.0.1:{reserve_port()}"
        command = ["minio", "server", f"--address={address}", f"--certs-dir={certs}", "minio"]
        server = Process(command, self.folder / "minio.log", self.folder)
        server.environment = {
            "MINIO_KMS_SECRET_KEY": f"backup:{base64.b64encode(os.urandom(32)).decode()}",
            "MINIO_SITE_REGION": "eu-west-1",
            "HOME": str(self.folder),
            "MINIO_ROOT_USER": ACCESS_KEY,
            "MINIO_ROOT_PASSWORD": SECRET_KEY,
            **dict.fromkeys(("MINIO_UPDATE", "MINIO_BROWSER", "MINIO_CALLHOME_ENABLE"), "off"),
        }
        server.spawn()
        self.addCleanup(server.kill)
        context = ssl.create_default_context(cafile=authority.certificate)

        def is_ready() -> bool:
            with urllib.request.urlopen(f"https://{address}/minio/health/cluster", context=context):
                return True

        wait_until(is_ready, server.log_tail, 120, 0.1, (OSError,))
        self.environment["AWS_REGION"] = "eu-west-1"
        self.settings |= s3_settings(f"https://{address}")
        self.settings["gneiss.remote.s3.ca.location"] = str(authority.certificate)

    def test_life_of_a_topic(self) -> None:
        self.check_life_of_a_topic()
        self.assertEqual(list((self.folder / "minio/bucket").rglob("*.sst")), [])

    def test_restore(self) -> None:
        self.start_with_history(3000)
        self.wait_for_log("verifies uploads by CRC32C")
        self.start({}, "restored", "--restore", "--take_over")
        self.write(10)
        self.wait_until_remote()
        self.assert_reads_back(TOPIC, self.sent)

    def test_server_side_encryption(self) -> None:
        self.settings["gneiss.remote.s3.sse"] = "aws:kms"
        self.settings["gneiss.remote.s3.sse.kms.key.id"] = "backup"
        self.start_with_history()
        backup.run(self.bootstrap, "verify", "--read-data")
        self.broker.stop()
        stored = b"".join(self.files("minio/bucket").values())
        self.assertFalse(any(one.value and one.value in stored for one in self.sent))
        self.start({}, "restored", "--restore")
        self.assert_reads_back(TOPIC, self.sent)

    def test_the_log_names_the_setting_that_is_wrong(self) -> None:
        wrong = {
            "gneiss.remote.url": "s3://missing",
            "gneiss.remote.s3.endpoint": f"https://127.0.0.1:{reserve_port()}",
            "gneiss.remote.s3.access.key.id": "unknown",
            "gneiss.remote.s3.secret.access.key": "mistyped",
            "gneiss.remote.s3.ca.location": str(Authority(self.folder).certificate),
        }
        for number, (name, value) in enumerate(wrong.items()):
            self.start({name: value}, f"data-{number}")
            self.wait_for_log(f"{'correct' if name.endswith('url') else 'check'} {name}")
