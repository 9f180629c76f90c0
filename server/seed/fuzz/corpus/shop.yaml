x-defaults: &defaults {partitions: 3, configs: {cleanup.policy: [compact, delete]}}
topics:
  - name: orders
    <<: *defaults
    records:
      - key: Zoë
        value: {total: 19.90, paid: true, items: [a, "1"]}
        headers: {source: web}
        timestamp: 2026-01-31T10:00:00+01:00
      - {key_base64: AP8=, value: null, partition: 0}
  - name: notes
    records:
      - |
        two
        lines
---
offsets:
  - {group: billing, topic: orders, offset: latest}
