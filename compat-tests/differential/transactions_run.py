# SPDX-License-Identifier: Apache-2.0
"""Sends the same raw requests about transactions to one broker and writes what it answered."""

import groups_run
import random_transactions
import transaction_cases
import transaction_log_cases
import transaction_offset_cases
import transaction_version_cases
from transaction_talk import TransactionConversation

TRANSACTIONAL_ID = 1  # a key type of FindCoordinator

CASES = {
    **transaction_cases.CASES,
    **transaction_log_cases.CASES,
    **transaction_offset_cases.CASES,
    **transaction_version_cases.CASES,
    **random_transactions.CASES,
}
OTHER_CASES = transaction_version_cases.OTHER_CASES
LEVEL_CASES = transaction_version_cases.LEVEL_CASES

SETTINGS = {
    "offsets.topic.num.partitions": "1",
    "transaction.state.log.num.partitions": "1",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": "100",
    "group.consumer.assignment.interval.ms": "0",
}
OTHER_SETTINGS = {
    **SETTINGS,
    # Long enough not to run out between two calls on a busy machine.
    "transactional.id.expiration.ms": "3000",
    "transaction.remove.expired.transaction.cleanup.interval.ms": "200",
    "producer.id.expiration.ms": "3000",
    "producer.id.expiration.check.interval.ms": "200",
}


class TransactionsProgram(groups_run.GroupsProgram):
    """Cases, by title, on one broker. Threads: as GroupsProgram."""

    conversation = TransactionConversation
    # Kafka's broker asks its coordinator for several transactions in one request, and then answers
    # all of them as the version of the first one has it.
    at_once = 1

    def run(self) -> None:
        """Writes the document."""
        first = TransactionConversation("start", self._address, {})
        first.until(
            "FindCoordinator",
            4,
            lambda answer: not answer["Coordinators"][0]["ErrorCode"],
            KeyType=TRANSACTIONAL_ID,
            CoordinatorKeys=["any"],
        )
        first.until(
            "InitProducerId",
            5,
            lambda answer: not answer["ErrorCode"],
            TransactionalId="any",
            TransactionTimeoutMs=1000,
        )
        first.close()
        super().run()
