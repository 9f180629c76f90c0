# SPDX-License-Identifier: Apache-2.0
"""A Kafka-compatible broker for each test: the `gneiss` fixture, or `Broker` in any framework."""

from .broker import Broker, StartError
from .faults import Faults

__all__ = ["Broker", "Faults", "StartError"]
