# SPDX-License-Identifier: Apache-2.0
"""An S3 server that refuses, drops, repeats, hangs, or is not one."""

import random

from harness import backup, records, share
from harness.s3_mock import S3Mock
from tiered_case import ACCESS_KEY, LOCAL, SECRET_KEY, TOPIC, TieredCase, s3_settings

REQUEST_TIMED_OUT = 7


class S3FaultsTest(TieredCase):
    def setUp(self) -> None:
        super().setUp()
        self.s3 = S3Mock()
        self.addCleanup(self.s3.close)
        self.settings |= s3_settings(self.s3.endpoint)

    def test_life_of_a_topic_with_a_fault_in_every_fifth_request(self) -> None:
        faults, seeded = [""] * 12 + ["refuse", "drop", "repeat"], random.Random(1)
        self.s3.fault = lambda: seeded.choice(faults)
        self.check_life_of_a_topic()
        self.assertEqual([key for key in list(self.s3.objects) if "/topics/" in key], [])

    def test_requests_are_signed_for_aws_region(self) -> None:
        self.s3.region = self.environment["AWS_REGION"] = "eu-west-1"
        self.start_with_history()
        self.assert_reads_back(TOPIC, self.sent)

    def test_a_store_that_ignores_crc32c_gets_md5(self) -> None:
        self.s3.knows_crc32c = False
        self.start_with_history()
        self.assertEqual(self.s3.unverified, {"/bucket/a/prefix/checksum-probe"})
        self.assertFalse(self.s3.unverified & set(self.s3.objects))

    def test_a_hanging_store_holds_up_neither_local_records_nor_a_start_or_stop(self) -> None:
        self.settings["gneiss.remote.final.upload.timeout.ms"] = "500"
        self.start_with_history()
        share.create_topic(self.call, "local", 1)
        with self.s3.lock:
            self.crash()
            self.write(10)
            share.checked(share.produce(self.call, "local", records.batch([b"value"])))
            remote, local = share.checked(self.fetch({TOPIC: 0, "local": 0}))
            self.assertEqual((remote["HighWatermark"], remote["LogStartOffset"]), (20, 0))
            self.assertTrue(local["Records"])
            self.assertEqual(self.look_up(1005, timeout_ms=50)["ErrorCode"], REQUEST_TIMED_OUT)
            self.assertEqual(self.broker.stop(), 0)
        self.broker.start()
        self.assert_reads_back(TOPIC, self.sent)

    def test_a_restore_outlasts_an_outage(self) -> None:
        self.start_with_history()
        self.broker.stop()
        faults = iter([""] * 4 + ["refuse"] * 21)
        self.s3.fault = lambda: next(faults, "")
        self.start({}, "restored", "--restore")
        self.assertIn("retrying error=", self.broker.log.read_text())
        self.assert_reads_back(TOPIC, self.sent)

    def test_a_bucket_that_was_emptied_is_filled_again(self) -> None:
        self.start({"gneiss.remote.backup": "true", "log.retention.ms": "-1"})
        share.create_topic(self.call, TOPIC, 1)
        self.write(10)
        backup.run(self.bootstrap, "now")
        with self.s3.lock:
            self.s3.objects.clear()
        backup.run(self.bootstrap, "verify")
        self.start({}, "restored", f"--restore_topics={TOPIC}")
        self.assert_reads_back(TOPIC, self.sent)

    def test_another_web_server_is_not_an_empty_bucket(self) -> None:
        self.start_with_history()
        self.s3.fault = lambda: "refuse"
        for status in (200, 206, 301, 404):
            self.s3.refusal = status, f"<html>{ACCESS_KEY} {SECRET_KEY}</html>".encode()
            self.crash()
            self.write(1)
            self.wait_for_storage_error()
            self.assertEqual(self.offset(LOCAL), 10)
        self.s3.fault = str
        self.wait_until_remote()
        self.assert_reads_back(TOPIC, self.sent)
        self.assertNotRegex(self.broker.log.read_text(), f"{ACCESS_KEY}|{SECRET_KEY}")
