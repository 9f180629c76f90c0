# SPDX-License-Identifier: Apache-2.0
topics:
  - name: orders
    records:
      - {key: a, value: paid, timestamp: 2020-01-01T00:00:00Z}
      - {key: b, value: open}
offsets:
  - {group: billing, topic: orders, partition: 0, offset: 1}
