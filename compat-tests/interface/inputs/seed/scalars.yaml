# SPDX-License-Identifier: Apache-2.0
x-base: &base {a: 1, b: two}
topics:
  - name: scalars
    records: [007, 1.10, no, True, 0x1F, +49, .5, 1e3, 2020-01-31, "", "null", 'it''s', "é\t\u20ac\x41\0", a  b]
  - name: documents
    records:
      - value: {dial: +49, colour: 0xFF8800, phone: +4930123456, zip: 01067, long: 0x0123456789ABCDEF01}
      - value: [.5, 5., -0, 1.10, 1e3, 1E+3, 0o17, 1_000, 12345678901234567890123, .inf, .nan]
      - value: [true, True, TRUE, yes, no, on, off, null, Null, ~, "1", '', 2020-01-31, "10:00"]
      - value: {z: {y: [], x: {}}, 1: one, "é": "\"\\/\n\u0001😀"}
      - value: {<<: *base, b: three}
      - {key: *base, value: ~}
      - {key_base64: AP8=, value_base64: gIE=}
      - value:
      - value: |
          literal
            lines
      - value: >-
          folded
          lines

          too
  - name: placed
    partitions: 5
    records:
      - {key: alice, value: a, timestamp: 2020-01-31T10:00:00Z, headers: {zip: 007, none: null, empty: ""}}
      - {key: bob, value: b, timestamp: "2020-01-31T10:00:00.250+01:00"}
      - {key: 42, value: c, timestamp: 2020-01-31T10:00:00}
      - {value: d, timestamp: 1000, headers: [{key: h, value: 1}, {key: h, value_base64: AP8=}]}
      - {key: alice, value: e, timestamp: 2000, partition: 4}
offsets:
  - {group: first, topic: placed, offset: earliest}
  - {group: last, topic: placed, offset: latest}
