# SPDX-License-Identifier: Apache-2.0
"""Whatever copies a topic: buckets, snapshots, seeds, clones, caches, mirrors and forwarding."""

import shutil
import tempfile

from events_case import (
    EAGERLY_COMPACTED,
    INVALID_CONFIG,
    Brokers,
    EventsCase,
    await_equal,
    values,
    wait_for,
)
from harness import backup
from harness.event_topics import CONDITIONAL, FAR, INVALID_RECORD, KEY_ORDER, PAST, delay_to, record
from harness.raw_producer import RawProducer, list_offset

TIERED = {"remote.storage.enable": "true", "local.retention.ms": "1"}
BUCKET = {"remote.log.storage.system.enable": "true", "remote.log.manager.task.interval.ms": "50"}
EARLIEST_LOCAL = -4


class CopiesTest(EventsCase):
    def start_with_bucket(self) -> Brokers:
        bucket = self._stack.enter_context(tempfile.TemporaryDirectory())
        return self.start(BUCKET | {"gneiss.remote.url": f"file://{bucket}"})

    def test_meets_tiering(self) -> None:
        brokers = self.start_with_bucket()
        for configs in (CONDITIONAL, delay_to("jobs")):
            self.assert_not_created(configs | TIERED, "(?i)remote|tiered")
            errors = brokers.alter(self.create(configs), "remote.storage.enable", "true")
            self.assertEqual(errors, {INVALID_CONFIG})
        queue = self.create_queue("aba", configs=TIERED)
        brokers.send(self.create(delay_to(queue)), record("b", at=PAST))
        wait_for(lambda: list_offset(brokers.call, queue, EARLIEST_LOCAL) >= 4, "the upload")
        member = self.join(queue)
        self.assert_acquires(member, 0, 1)
        self.acknowledge(member, 1)
        self.assert_acquires(member, 3)

    def test_meets_a_snapshot_and_its_restore(self) -> None:
        brokers = self.start()
        topic, timers = self.create(CONDITIONAL), self.create(delay_to("jobs"))
        brokers.send(topic, record("a"), record("a"))
        brokers.send(timers, record("a", "repeated", at=PAST), record("b", "far", at=FAR))
        snapshot = brokers.folder / "snapshot"
        brokers.tool("snapshot", f"--data_dir={brokers.data}", f"--to={snapshot}")
        self.create(name="jobs")
        await_equal(lambda: brokers.delivered("jobs"), ["repeated"])
        with brokers.down(brokers.first):
            shutil.rmtree(brokers.data)
            snapshot.rename(brokers.data)
        self.assertEqual(brokers.newest(topic, "a"), 1)
        self.assertEqual(brokers.history(topic, "a"), [0, 1])
        self.create(name="jobs")
        await_equal(lambda: brokers.delivered("jobs"), ["repeated"])
        await_equal(lambda: brokers.pending(timers), ["far"])

    def test_an_export_can_be_seeded_although_its_offsets_change(self) -> None:
        brokers = self.start()
        topic, (timers, _) = self.create(CONDITIONAL), self.create_timers()
        self.begin(topic).end(commits=False)  # its marker is not exported
        brokers.send(topic, record("a", expected=-1), record("a", expected=1))
        brokers.send(timers, record("a", "far", at=FAR), record("b", at=FAR), record("b", None))
        seed = brokers.folder / "seed.yaml"
        seed.write_text(brokers.tool("export", "--bootstrap-server", brokers.bootstrap))
        brokers.first.kill()
        shutil.rmtree(brokers.data)
        brokers.start(brokers.first, f"--seed={seed}")
        brokers.await_ready()
        RawProducer(brokers.final_call).send(topic, record("a", expected=1))
        self.assertEqual(brokers.history(topic, "a"), [0, 1, 2])
        await_equal(lambda: brokers.pending(timers), ["far"])

    def test_an_undo_beside_a_live_delay_topic_has_no_target(self) -> None:
        brokers = self.start_with_bucket()
        timers, _ = self.create_timers({"gneiss.remote.backup": "true"})
        brokers.send(timers, record("a", "far", at=FAR))
        backup.run(brokers.bootstrap, "now")
        self.assertFalse(brokers.alter(timers, "gneiss.remote.backup", "false"))
        undo = ["backup", "undo", timers, "--as", "copy", f"--bootstrap-server={brokers.bootstrap}"]
        wait_for(lambda: brokers.run(*undo).returncode == 0, lambda: brokers.run(*undo).stderr)
        self.assertEqual(values(brokers.records("copy")), ["far"])
        self.assertFalse(brokers.configs("copy").get("gneiss.delay.target"))

    def test_meets_clones(self) -> None:
        source = self.create(CONDITIONAL)
        self.brokers.send(source, record("a"))
        clone = {"gneiss.clone.source": source}
        for configs in (CONDITIONAL, delay_to("jobs"), KEY_ORDER):
            self.assert_not_created(configs | clone, "clone")
        ordinary = self.create(clone)
        RawProducer(self.brokers.final_call).send(ordinary, record("a", expected=-1))

    def check_copy(self, mode: str) -> None:
        """Only the copy's broker has the target, so upstream's timer stays pending."""
        upstream = self.start()
        self.create(CONDITIONAL, name="ledger")
        self.create(delay_to("jobs"), name="timers")
        upstream.send("ledger", record("a"))
        upstream.send("timers", record("a", "due", at=PAST))
        copy = self.start(
            {
                "upstream.bootstrap.servers": upstream.bootstrap,
                f"upstream.{mode}.topics": "ledger|timers",
                "upstream.cache.whole.partitions": "true",
            }
        )
        local = self.create(delay_to(self.create(name="jobs")))
        for topic in ("ledger", "timers"):
            await_equal(lambda topic=topic: len(copy.records(topic)), 1)
        self.assertEqual(copy.configs("timers")["gneiss.delay.target"], "jobs")
        self.assert_refused(INVALID_RECORD, "ledger", record("a", expected=-1))
        copy.send("ledger", record("a", expected=0))
        self.assertEqual(upstream.history("ledger", "a"), [0, 1])
        self.assertEqual(copy.delivered_by_now(local, "jobs"), [])

    def test_meets_a_cache(self) -> None:
        self.check_copy("cache")

    def test_meets_a_mirror_and_its_promotion(self) -> None:
        self.check_copy("mirror")
        mirror = self.brokers
        for topic in ("timers", "ledger"):
            self.assertFalse(mirror.alter(topic, "gneiss.upstream", "promote"))
        await_equal(lambda: mirror.configs("ledger")["gneiss.upstream"], "none")
        self.assertEqual(mirror.newest("ledger", "a"), 1)
        self.assertEqual(mirror.history("ledger", "a"), [0, 1])
        wait_for(lambda: "due" in mirror.delivered("jobs"), "the delivery")

    def test_the_promotion_of_a_target_waits_for_its_delay_topic(self) -> None:
        upstream = self.start()
        timers, target = self.create_timers()
        mirror = self.start(
            {"upstream.bootstrap.servers": upstream.bootstrap, "upstream.mirror.topics": ".*"}
        )
        await_equal(mirror.topics, {timers, target})
        self.assertFalse(mirror.alter(target, "gneiss.upstream", "promote"))
        wait_for(lambda: "promote that topic too" in mirror.first.log_tail(), "the warning")
        upstream.send(timers, record("a", "late", at=PAST))
        await_equal(lambda: upstream.delivered(target), ["late"])
        self.assertFalse(mirror.alter(timers, "gneiss.upstream", "promote"))
        await_equal(lambda: mirror.configs(target)["gneiss.upstream"], "none")
        self.assertEqual(mirror.delivered(target), ["late"])

    def test_meets_forwarding_and_the_cleaner_keeps_what_is_unsent(self) -> None:
        upstream = self.start()
        upstream.send(self.create(name="ledger"), record("a", "theirs"))
        link = {
            "upstream.bootstrap.servers": upstream.bootstrap,
            "upstream.forward.topics": "ledger",
        }
        upstream.first.sleep()
        local = self.start(link)
        for topic in ("ledger", "unlinked"):
            self.create(CONDITIONAL | EAGERLY_COMPACTED, name=topic)
            local.send(topic, record("a", "first", expected=-1), record("a", None, expected=0))
        local.compact_until("unlinked", 1)
        upstream.first.wake()
        await_equal(lambda: values(upstream.records("ledger")), ["theirs", "first", None])
        local.compact_until("ledger", 0)
