# SPDX-License-Identifier: Apache-2.0
"""Each committed payment counts once, and no aborted one counts."""

import collections
import json
import pathlib
import random

from harness import packages
from recipe_case import DEADLINE_SECONDS, HERE, WORK_DIR, RecipeCase, archives

HEADING = "A stream job in Spark"
CONNECTOR = "org.apache.spark:spark-sql-kafka-0-10_2.13:4.3.0"
CUSTOMERS = [f"customer-{number}".encode() for number in range(20)]
PAYMENTS_PER_FEED = 1000

Total = tuple[int, int]  # count and sum


class SparkTest(RecipeCase):
    def install_spark(self) -> None:
        python = packages.python_with(WORK_DIR, HERE / "requirements.txt")
        variables = [f"PYSPARK_PYTHON={python}", "SPARK_LOCAL_IP=127.0.0.1"]
        submit = [
            str(pathlib.Path(python).with_name("spark-submit")),
            "--conf=spark.ui.enabled=false",
        ]
        self.page.add_program("spark-submit", ["env", *variables, *submit])
        # Maven knows the machine's mirror, and Spark's own resolver does not.
        jars = ",".join(archives(*CONNECTOR.split(":")))
        self.page.words[f"--packages {CONNECTOR}"] = f"--jars {jars}"

    def stored(self) -> list[tuple[bytes, Total]]:
        totals = [
            (record.key(), json.loads(record.value() or b"")) for record in self.read("totals")
        ]
        return [(key or b"", (total["count"], total["sum"])) for key, total in totals]

    def test_totals_are_exact_through_kills_and_a_restart(self) -> None:
        self.install_spark()
        self.page.save_files(HEADING)
        create_topics, start, try_it = self.page.commands(HEADING)
        self.page.run(create_topics)
        self.start_program(start)
        self.assertEqual(json.loads(self.page.run(try_it)), {"count": 1, "sum": 5})

        amounts = random.Random(1)
        # Each customer's total after each payment.
        history: dict[bytes, list[Total]] = collections.defaultdict(lambda: [(0, 0)])
        history[b"alice"].append((1, 5))

        def feed() -> None:
            if not self.broker.running:  # the job's input is in the broker too
                return
            producer = self.producer(transactional_id="payments")
            producer.init_transactions(DEADLINE_SECONDS)
            producer.begin_transaction()
            producer.produce("payments", "1000000", amounts.choice(CUSTOMERS))
            producer.flush(DEADLINE_SECONDS)
            producer.abort_transaction(DEADLINE_SECONDS)
            producer.begin_transaction()
            for customer in amounts.choices(CUSTOMERS, k=PAYMENTS_PER_FEED):
                amount = amounts.randrange(1, 1000)
                producer.produce("payments", str(amount), customer)
                count, total = history[customer][-1]
                history[customer].append((count + 1, total + amount))
            producer.commit_transaction(DEADLINE_SECONDS)

        def is_current() -> bool:
            return dict(self.stored()) == {key: totals[-1] for key, totals in history.items()}

        self.kill_under_load(feed, is_current)
        feed()
        self.program.kill()
        self.start_program(start)
        feed()
        self.wait_for(is_current)
        self.assertEqual([(key, one) for key, one in self.stored() if one not in history[key]], [])
