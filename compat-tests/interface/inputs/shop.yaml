# SPDX-License-Identifier: Apache-2.0
topics:
  - name: orders
    partitions: 2
    records:
      - {partition: 0, timestamp: 1700000000000, key: alice, value: {id: 1, total: 19.90}, headers: {source: web}}
      - {partition: 0, timestamp: 1700000001000, key: bob, value: plain text}
      - {partition: 0, timestamp: 1700000002000, key: alice, value: {id: 2, total: 5}}
      - {partition: 1, timestamp: 1700000003000, value_base64: AAAAKg==}
  - name: users
    configs: {cleanup.policy: compact, gneiss.key.index: true, min.compaction.lag.ms: 9000000000000}
    records:
      - {timestamp: 1700000000000, key: alice, value: Alice}
      - {timestamp: 1700000001000, key: carol, value: null}
offsets:
  - {group: billing, topic: orders, partition: 0, offset: 1, metadata: note}
