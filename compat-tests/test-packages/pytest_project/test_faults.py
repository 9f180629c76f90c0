# SPDX-License-Identifier: Apache-2.0
"""A lost response duplicates a record, unless the producer is idempotent."""

import pytest
from confluent_kafka import Producer

from pytest_gneiss import Broker

pytestmark = pytest.mark.gneiss(topics=["orders"], faults=True)


@pytest.mark.parametrize(("is_idempotent", "copies"), [(False, 2), (True, 1)])
def test_a_lost_response(gneiss: Broker, is_idempotent: bool, copies: int) -> None:
    gneiss.faults.add("drop_response", api="Produce", count=1)
    producer = Producer(
        {"bootstrap.servers": gneiss.bootstrap_servers, "enable.idempotence": is_idempotent}
    )
    offsets = []
    producer.produce(
        "orders", b"paid", on_delivery=lambda _, record: offsets.append(record.offset())
    )
    producer.flush(60)
    assert gneiss.faults.injected() == 1
    assert offsets == [copies - 1]


def test_an_invalid_rule_says_why(gneiss: Broker) -> None:
    with pytest.raises(ValueError, match="delay_ms"):
        gneiss.faults.add("delay")
    gneiss.faults.clear()
    assert "no effect" not in gneiss.log()
