# SPDX-License-Identifier: Apache-2.0
"""Dead letters that their topic does not take as they are."""

import random

from harness import committed, records, share
from harness.share import REJECT, checked
from standalone_case import GROUP, LETTERS, TOPIC, RawMemberCase, beyond_kafka
from work_queue import DEAD_LETTER_TOPIC


@beyond_kafka
class RefusedLetterTest(RawMemberCase):
    def reject(self, value: bytes, configs: dict[str, str]) -> list[tuple[object, object]]:
        """Rejects a small record and this one. Returns the keys and values of the letters."""
        share.create_topic(self.call, LETTERS, 1, DEAD_LETTER_TOPIC | configs)
        settings = {
            "errors.deadletterqueue.topic.name": LETTERS,
            "errors.deadletterqueue.copy.record.enable": "true",
        }
        share.configure_group(self.call, GROUP, settings)
        member = self.hold(1)
        checked(share.produce(self.call, TOPIC, records.batch([value])))
        self.receive(member, 1)
        checked(member.acknowledge((0, 1, [REJECT])))
        self.wait_until(lambda: share.lags(self.call, GROUP) == [0], "no lag")
        return [(one.key(), one.value()) for one in committed.read_all(self.bootstrap, LETTERS, 1)]

    def test_record_that_grows_by_compression_loses_its_copy(self) -> None:
        letters = self.reject(random.Random(1).randbytes(1_048_200), {"compression.type": "snappy"})
        self.assertEqual(letters, [(None, b"job"), (None, None)])

    def test_compacted_topic_gets_keys(self) -> None:
        letters = self.reject(b"v", {"cleanup.policy": "compact"})
        self.assertEqual(letters, [(b"workers:jobs-0@0", b"job"), (b"workers:jobs-0@1", b"v")])

    def test_letter_that_fits_in_no_form_goes_to_the_internal_topic(self) -> None:
        self.assertEqual(self.reject(b"v", {"max.message.bytes": "100"}), [])
        letters = committed.read_all(self.bootstrap, "__dead_letters." + TOPIC, 1)
        self.assertEqual([one.value() for one in letters], [b"job", b"v"])

    def test_unusable_name_is_refused(self) -> None:
        for name in ("jobs.DLT", "dlq.a b"):
            with self.assertRaisesRegex(RuntimeError, "'ErrorCode': 40"):
                share.configure_group(self.call, GROUP, {"errors.deadletterqueue.topic.name": name})
