# SPDX-License-Identifier: Apache-2.0
"""The console's pages in headless Chromium, against a real broker and real clients."""

import contextlib
import csv
import json
import os
import pathlib
import tempfile

from browser import ENTER, ESCAPE, LEFT, TAB
from browser_case import BrowserCase
from harness.case import DEADLINE_SECONDS
from harness.console_case import ALL_CHANGES, LOGIN, REGISTRY
from harness.event_topics import CONDITIONAL, DELIVER_AT, KEY_ORDER, delay_to
from harness.share import ShareMember, acquired
from harness.wire import WireClient

OFFSETS = ".record summary > :nth-child(3)"
MARKUP = "<img src=x onerror=alert(1)>/?#%ü"
START_MS = 1_767_225_600_000  # 2026-01-01 09:00 in the browser's time zone
# Scripts that replace the page's network.
HANG = "void (window.online = fetch, window.fetch = () => new Promise(() => {}))"
DISCONNECT = "void (window.online = fetch, window.fetch = () => Promise.reject(new TypeError()))"
RECONNECT = "void (window.fetch = online)"


class BrowserTest(BrowserCase):
    def setUp(self) -> None:
        super().setUp()
        self.create("numbers")
        for n in range(120):
            self.producer.produce("numbers", f"v{n}.", f"k{n}", timestamp=START_MS + 1000 * n)
        self.assertEqual(self.producer.flush(DEADLINE_SECONDS), 0)

    def expect_offsets(self, offsets: range | list[int]) -> None:
        self.page.expect_all(OFFSETS, [str(offset) for offset in offsets])

    def test_records_are_paged_newest_first(self) -> None:
        self.open("topics/numbers")
        self.expect_offsets(range(119, 69, -1))
        self.page.click("Load more")
        self.expect_offsets(range(119, 19, -1))

    def test_records_from_an_offset_or_a_local_time(self) -> None:
        self.open("topics/numbers?position=timestamp&time=2026-01-01T09:01:58")
        self.expect_offsets([118, 119])
        self.page.expect(".record", "118 2026-01-01 09:01:58.000 k118")
        self.open("topics/numbers?position=offset&offset=0")
        self.page.fill("Offset", "117" + ENTER)
        self.expect_offsets([117, 118, 119])

    def test_an_address_has_its_time_in_utc(self) -> None:
        self.open("topics/numbers?position=timestamp&time=2026-01-01T09:01:58")
        self.expect_offsets([118, 119])
        self.assertIn("time=2026-01-01T00%3A01%3A58.000Z", self.page.evaluate("location.hash"))
        self.page.reload()
        self.expect_offsets([118, 119])

    def test_a_retention_preview_has_a_unit_and_a_count(self) -> None:
        self.open("topics/numbers/configs")
        self.page.click("Set a config")
        self.page.fill("Config", "retention.ms")
        self.page.fill("Value", "7" + ENTER)
        self.page.expect("dialog .notice", "kept for 7 ms. Up to 120 records can be deleted")
        self.page.click("Cancel")
        self.page.fill("Value", "-1" + ENTER)
        self.page.expect("dialog .notice", "deletes no records")

    def test_following_takes_up_new_partitions_and_pauses_for_an_open_record(self) -> None:
        self.open("topics/numbers")
        self.page.click("Follow")
        self.page.expect("[role=status]", "Following")
        self.tool("topics --alter --topic numbers --partitions 2")
        self.wait_for_topic("numbers")
        self.api("/topics/numbers/records", {"key": "fresh", "value": "v", "partition": 1})
        self.page.click("fresh")
        self.page.expect("[role=status]", "Paused")

    def test_a_search_of_a_thousand_partitions_is_continued(self) -> None:
        self.create("wide", 1000)
        for n in range(60):
            self.producer.produce("wide", f"w{n}.", partition=990 - n, timestamp=START_MS + n)
        self.assertEqual(self.producer.flush(DEADLINE_SECONDS), 0)
        self.open("topics/wide")
        self.page.click("Load more")
        self.page.expect_all(".record summary > :nth-child(2)", [str(n) for n in range(931, 991)])

    def test_a_file_that_lacks_records_says_so(self) -> None:
        self.open("topics/numbers")
        self.page.click("Save to file")
        self.page.fill("Records, at most", "100" + ENTER)
        self.page.expect("dialog .notice", "Only the newest 100 records")

    def test_schemas_with_differences_and_decoded_records(self) -> None:
        seed = pathlib.Path(__file__).with_name("schemas.yaml")
        self.start({"schema.registry.listeners": "http://127.0.0.1:0"}, f"--seed={seed}")
        self.open("topics/payments")
        self.page.expect(".record", '"cents":250')
        self.page.evaluate("document.querySelector('.record').open = true")
        self.page.click("payments-value, version 1")
        self.page.click("shop/money.proto, version 1")
        self.page.expect(".schema", "message Money")
        self.page.click("Schemas")
        self.page.click("orders-value")
        self.page.expect_all("ins, del", ['"doc": "<b>unique</b>"'])
        self.open("schemas/orders-value/1")
        self.page.click("Compare with 1")
        self.page.expect_all("del", ['"type": "int"'])

    def test_a_tiered_topic_shows_both_sizes_and_its_remote_records(self) -> None:
        bucket = self.enterContext(tempfile.TemporaryDirectory())
        self.start(
            {
                **ALL_CHANGES,
                "remote.log.storage.system.enable": "true",
                "gneiss.remote.url": f"file://{bucket}",
                "remote.log.manager.task.interval.ms": "50",
                "log.retention.check.interval.ms": "200",
                "log.local.retention.bytes": "0",
            }
        )
        self.api("/topics", {"name": "history", "configs": {"remote.storage.enable": "true"}})
        self.api("/topics/history/records", {"value": "old"})
        self.open("topics/history")
        self.page.expect("main", r"(?i)Local size 0 B Remote size [1-9]")
        self.page.reload()
        self.page.expect(".record", "old")

    def test_history_timers_and_blocked_keys(self) -> None:
        self.api("/topics", {"name": "jobs", "configs": CONDITIONAL | KEY_ORDER})
        self.api("/topics", {"name": "later", "configs": delay_to("jobs")})
        for key in "abaa":
            self.produce("jobs", "job", key=key)
        self.open("topics/jobs?key=a")
        self.expect_offsets([3, 2, 0])
        self.page.expect("[role=status]", "by the key index · 3 scanned")

        self.produce("later", MARKUP, key="call", headers={DELIVER_AT: "4102444800000"})
        self.open("topics/later")
        self.page.click("Timers")
        self.page.expect("main", "1 pending timer for jobs.*2100-01-01 09:00:00.000 call <img")

        start = [{"TopicName": "jobs", "Partitions": [{"StartOffset": 0}]}]
        call = self.enterContext(contextlib.closing(WireClient(self.bootstrap, "app"))).call
        call("FindCoordinator", 3, Key="workers")
        self.wait_until(
            lambda: (
                not call("AlterShareGroupOffsets", 0, GroupId="workers", Topics=start)["ErrorCode"]
            ),
            "the group's coordinator",
        )
        topic_id = call("Metadata", 12, Topics=[{"Name": "jobs"}])["Topics"][0]["TopicId"]
        member = ShareMember(call, "workers", "holder", topic_id)
        self.wait_until(lambda: member.poll_assignment("jobs"), "the assignment")
        self.wait_until(lambda: acquired(member.fetch()), "the first records")
        self.page.click("jobs")
        self.page.click("Blocked")
        self.page.expect("main", "workers: 1 blocked key.* a job 0 0 2 1 holder")

    def test_filters_survive_a_reload(self) -> None:
        self.open("topics/numbers")
        self.page.fill("Contains", "V7" + ENTER)
        self.expect_offsets([*range(79, 69, -1), 7])
        self.page.fill("Key", "k7" + ENTER)
        self.expect_offsets([7])
        self.page.reload()
        self.expect_offsets([7])

    def test_a_search_is_cancelled_and_resumed(self) -> None:
        self.open("topics/numbers")
        self.page.expect("[role=status]", "^50 records")
        self.page.evaluate(HANG)
        self.page.fill("Key", "k3" + ENTER)
        self.page.click("Cancel")
        self.page.expect("[role=status]", "^0 records.*Cancelled")
        self.page.evaluate(RECONNECT)
        self.page.click("Load more")
        self.expect_offsets([3])

    def test_json_keeps_large_numbers_and_hex_shows_bytes(self) -> None:
        self.create("formats")
        self.produce("formats", '{"id":9007199254740993,"s":"a\\",{"}', key=b"\0\xffA")
        self.open("topics/formats")
        self.page.click("00 ff 41")
        value = '{ "id": 9007199254740993, "s": "a\\",{" }'
        self.page.expect_all("pre", ["000000 00 ff 41 ..A", value])
        self.page.click("Hex")
        self.page.expect("summary", "7b 22 69 64 22")

    def test_a_truncated_value_is_loaded_whole(self) -> None:
        self.create("large")
        self.produce("large", "x " * 20_000 + "the end", key="long")
        self.open("topics/large")
        self.page.click("long")
        self.page.click("Load up to 1 MiB")
        self.page.expect("pre", "the end$")

    def test_records_headers_and_names_stay_text(self) -> None:
        self.create("markup")
        self.produce("markup", MARKUP, key=MARKUP, headers={MARKUP: MARKUP})
        self.commit(MARKUP, "markup", 0)
        self.open("groups")
        self.page.click(MARKUP)
        self.page.expect_all("h1", [MARKUP])
        self.page.click("markup-0")
        self.expect_offsets([0])
        self.page.click(MARKUP)
        self.page.expect_all(".record-body :is(pre, code)", [MARKUP] * 4)
        self.assertEqual(self.page.texts("main img"), [])

    def test_following_continues_after_an_outage(self) -> None:
        self.create("live")
        self.produce("live", "before")
        self.open("topics/live")
        self.page.click("Follow")
        self.page.expect("[role=status]", "Following")
        self.page.evaluate(DISCONNECT)
        self.page.expect("[role=alert]", "Connection lost.*out of date")
        self.produce("live", "during")
        self.page.evaluate(RECONNECT)
        self.produce("live", "after")
        self.expect_offsets([2, 1, 0])
        self.page.expect_all("[role=alert]", [])

    def test_an_open_transaction_is_named_as_the_cause(self) -> None:
        self.create("payments")
        self.commit("ledger", "payments", 0)
        producer = self.open_transaction("checkout-7", "payments")
        self.consumer("ledger").subscribe(["payments"])
        self.open("groups/ledger?stalled_after=0")
        self.page.expect(".notice", "^Open transaction.*checkout-7.*payments-0")
        self.page.expect("tr", "^ledger-1 .* payments 0")
        self.open("topics/payments")
        self.page.expect(".notice", "A transaction is open.*partitions 0")
        self.page.choose("Isolation", "All records")
        self.page.expect(".record", "Unstable")
        self.page.click("Follow")
        self.page.expect("[role=status]", "Following")
        producer.abort_transaction(DEADLINE_SECONDS)
        self.page.expect(".record", "Abort marker")
        self.page.reload()
        self.page.expect(".record", "Aborted")

    def test_an_abandoned_group_is_found_and_reset(self) -> None:
        self.commit("abandoned", "numbers", 20)
        self.open("")
        self.page.expect("tr", "abandoned No members .* 100 ")
        self.page.click("abandoned")
        self.page.click("Reset offsets")
        self.page.click("Latest")
        self.page.click("Preview")
        self.page.expect("dialog tr", "numbers 0 20 120")
        self.produce("numbers", "after the preview")
        self.page.click("Reset")
        self.page.expect("tr", "numbers-0 .* 120 121 121 1 ")

    def test_create_a_topic_and_produce(self) -> None:
        self.open("topics")
        self.page.click("Create topic")
        self.page.fill("Configs, one name=value per line", "retention.ms=86400001")
        self.page.fill("Name", "numbers" + ENTER)
        self.page.expect("dialog [role=alert]", "exists")
        self.page.fill("Name", "created" + ENTER)
        self.page.click("Produce record")
        self.page.fill("Value", "hello")
        self.page.click("Produce")
        self.page.expect(".record", "null hello")
        self.page.click("Configs")
        self.page.expect("tr", "retention.ms 86400001 1 d Topic")

    def test_register_a_schema_and_produce_with_it(self) -> None:
        self.start(ALL_CHANGES | REGISTRY)
        self.api("/topics", {"name": "sums"})
        decimal = {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2}
        schema = {"type": "record", "name": "R", "fields": [{"name": "sum", "type": decimal}]}
        self.open("schemas")
        self.page.click("Register schema")
        self.page.fill("Subject", "sums-value")
        self.page.fill("Schema", json.dumps(schema))
        self.page.click("Check")
        self.page.click("Register")
        self.page.click("New version")
        self.page.fill("Schema", '"int"')
        self.page.click("Check")
        self.page.expect("dialog [role=alert]", "incompatible")
        self.open("topics/sums")
        self.page.click("Produce record")
        self.page.expect("dialog", "Avro: sums-value, version 1")
        self.page.choose("Key format", "Long")
        self.page.fill("Key", "9007199254740993")
        self.page.fill("Value", '{"sum": 1234567890123456789012.34}')
        self.page.click("Produce")
        self.page.expect(".record", r"9007199254740993 long Avro.*1234567890123456789012\.34")

    def test_edit_a_config_and_delete_records_a_group_and_a_topic(self) -> None:
        self.commit("..", "numbers", 20)
        self.open("topics/numbers/configs")
        self.page.click("Set a config")
        self.page.fill("Config", "retention.bytes")
        self.page.fill("Value", "5000000000" + ENTER)
        self.page.fill("Name", "numbers" + ENTER)
        self.page.expect("tr", "retention.bytes 5000000000 5 GB Topic")
        self.page.click("Delete records")
        self.page.choose("Delete all before", "Offset")
        self.page.fill("Offset", "10" + ENTER)
        self.page.fill("Name", "number" + ENTER)
        self.page.expect("dialog", "Delete up to 10 records.*1 group.*does not match")
        self.page.fill("Name", "numbers" + ENTER)
        self.page.expect(".stats", "Records 110")
        self.page.click("Groups")
        self.page.click("..")
        self.page.expect(".stats", "Lag 100")
        self.page.click("Delete group")
        self.page.fill("Name", ".." + ENTER)
        self.page.expect("main", "No groups yet")
        self.open("topics/numbers")
        self.page.click("Delete topic")
        self.page.fill("Name", "numbers" + ENTER)
        self.page.expect("main", "No topics yet")

    def test_an_internal_topic_is_decoded(self) -> None:
        self.commit("billing", "numbers", 20)
        self.open("topics/__consumer_offsets")
        self.page.expect(".record", '"billing".*"offset":20')

    def test_titles_sort_a_list(self) -> None:
        self.create("empty")
        self.open("topics")
        for names in (["numbers", "empty"], ["empty", "numbers"]):
            self.page.click("Size")
            self.page.expect_all("td a", names)

    def test_the_key_filter_uses_the_index(self) -> None:
        self.tool("configs --alter --topic numbers --add-config gneiss.key.index=true")
        self.open("topics/numbers?key=k0")
        self.page.expect("[role=status]", "^1 record · by the key index · 1 scanned")
        self.page.click("Scan the log")
        self.page.expect("[role=status]", "^1 record · 120 scanned")

    def test_records_are_filtered_by_a_field_and_saved_whole(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]))
        self.page.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=folder)
        value = json.dumps({"city": "Zürich", "id": 2**53 + 1, "pad": "x " * 10_000})
        self.produce("numbers", value, key="=1+1")
        self.open("topics/numbers")
        self.page.fill("Where", "city = Zürich" + ENTER)
        self.expect_offsets([120])
        self.page.click("=1+1")
        self.page.expect(".json-string", "Zürich")

        def save(kind: str, name: str) -> str:
            self.page.click("Save to file")
            self.page.choose("File format", kind)
            self.page.click("Save")
            file = pathlib.Path(folder, name)
            return str(self.wait_until(lambda: file.exists() and file.read_text(), name))

        self.assertEqual(json.loads(save("JSON Lines", "numbers.jsonl"))["value"]["data"], value)
        (row,) = csv.DictReader(save("CSV", "numbers.csv").splitlines())
        self.assertEqual((row["key"], row["value"]), ("'=1+1", value))

    def test_acls_users_and_broker_configs(self) -> None:
        self.start(LOGIN)
        self.tool(f"acls --add --deny-principal 'User:{MARKUP}' --operation Read --topic orders")
        self.open("security/users")
        self.page.fill("User", "admin")
        self.page.fill("Password or token", "admin-secret" + ENTER)
        self.page.click("1")
        self.page.expect_all("td", [f"User:{MARKUP}", "Deny Read", "Topic orders"])
        self.page.click("Cluster")
        self.page.click("Show")
        self.page.expect("tr", "jaas.config Hidden")

    def test_many_partitions_are_paged(self) -> None:
        self.create("wide", 120)
        self.produce("wide", "far out", partition=119)
        self.open("topics/wide")
        self.page.expect(".record", "far out")
        self.page.fill("Partitions", "3, 110-118" + ENTER)
        self.page.expect("[role=status]", "^0 records.*start of the log")
        self.open("topics/wide/partitions?skip=50")
        self.page.click("Next")
        self.page.expect_all("td:first-child", [str(n) for n in range(100, 120)])

    def test_keyboard_alone_reaches_a_record(self) -> None:
        self.create("letters")
        self.open("topics")
        self.page.expect("td", "numbers")
        self.page.press("/numb")
        self.page.expect_all("td a", ["numbers"])
        self.page.press(6 * TAB + ENTER)
        self.page.expect("[role=status]", "^50 records")
        self.page.press(TAB + TAB + ENTER)
        self.page.expect("dialog", "Produce to numbers")
        self.page.press(ESCAPE)
        self.page.expect_all(":focus", ["Produce record"])
        self.page.press("/" + 6 * TAB + ENTER)
        self.page.expect_all("pre", ["k119", "v119."])

    def test_a_refresh_keeps_the_focus(self) -> None:
        self.create("focus")
        self.open("topics?q=focus")
        self.page.expect("tr", "^focus 1 1 0 ")
        self.page.press("/" + 6 * TAB)
        self.produce("focus", "one")
        self.page.expect("tr", "^focus 1 1 1 ")
        self.assertEqual(self.page.texts(":focus"), ["focus"])

    def test_plots_and_cluster(self) -> None:
        self.open("")
        self.page.expect(".chart", r"^Disk Used \d.*\d\d:\d\d")
        self.page.evaluate("document.querySelector('.plot svg').focus()")
        self.page.press(LEFT)
        self.page.expect(".x-axis b", r"\d\d:\d\d")
        self.page.click("Cluster")
        self.page.expect("tr", f"Active {self.bootstrap}")

    def test_a_dead_broker_and_its_partitions(self) -> None:
        self.broker, second = self.start_cluster({})
        self.tool("topics --create --topic copied --replica-assignment 1:2")
        self.tool("topics --create --topic single --replica-assignment 2")
        second.kill()
        self.open("")
        self.page.expect(".notice", "fenced: 2.*Offline partitions: single-0.*replicated.*copied-0")
        self.open("cluster")
        for row in ("^2 Fenced", "^copied-0 1 1, 2 1$", "^single-0 Offline"):
            self.page.expect("tr", row)

    def test_the_upstream_link(self) -> None:
        self.start({}, f"--upstream={self.bootstrap}")
        self.open("cluster")
        self.page.expect("h2", "Upstream link Connected")

    def test_pages_fit_a_narrow_screen(self) -> None:
        self.page.emulate(360)
        for route in ("", "topics", "topics/numbers", "topics/numbers/partitions", "cluster"):
            with self.subTest(route):
                self.open(route)
                self.page.expect(".card", ".")
                self.assertEqual(self.page.evaluate("document.documentElement.scrollWidth"), 360)

    def test_the_theme_follows_the_system_until_one_is_chosen(self) -> None:
        background = "getComputedStyle(document.body).backgroundColor"
        self.open("topics")
        light = self.page.evaluate(background)
        self.page.emulate(1280, scheme="dark")
        self.assertNotEqual(self.page.evaluate(background), light)
        self.page.click("Theme")
        self.page.reload()
        self.assertEqual(self.page.evaluate(background), light)

    def test_unknown_addresses(self) -> None:
        for route in ("topics/absent", "groups/absent", "constructor", "topics/%ff"):
            with self.subTest(route):
                self.open(route)
                self.page.expect("[role=alert]", "Not found")

    def test_login_to_a_read_only_console(self) -> None:
        self.start(LOGIN)
        self.open("topics")
        self.page.fill("User", "eve")
        self.page.fill("Password or token", "wrong" + ENTER)
        self.page.expect("[role=alert]", "Login failed")
        self.page.fill("Password or token", "eve-secret" + ENTER)
        self.page.expect("main", "No topics yet")
        self.page.expect(".sidebar", "Read-only eve")
        self.assertEqual(self.page.texts("main button"), [])
        self.page.click("Log out")
        self.page.expect_all("button", ["Log in"])
