# SPDX-License-Identifier: Apache-2.0
schemas:
  - subject: avro-value
    schema:
      type: record
      name: Plain
      fields:
        - {name: zip, type: string}
        - {name: count, type: int}
        - {name: ratio, type: double, default: 0.5}
        - {name: either, type: ["null", int, long, string], default: null}
        - {name: colour, type: {type: enum, name: Colour, symbols: [RED, BLUE]}, default: RED}
        - {name: raw, type: bytes, default: "\u00ff"}
        - {name: tags, type: {type: map, values: {type: array, items: boolean}}, default: {}}
  - {subject: avro-key, schema: '"long"'}
  - subject: logical-value
    schema:
      type: record
      name: Logical
      fields:
        - {name: price, type: {type: bytes, logicalType: decimal, precision: 9, scale: 2}}
        - {name: big, type: {type: bytes, logicalType: big-decimal}}
        - {name: day, type: {type: int, logicalType: date}}
        - {name: time, type: {type: int, logicalType: time-millis}}
        - {name: at, type: {type: long, logicalType: timestamp-millis}}
        - {name: local, type: {type: long, logicalType: local-timestamp-micros}}
        - {name: id, type: {type: fixed, name: Id, size: 16, logicalType: uuid}}
        - {name: span, type: {type: fixed, name: Span, size: 12, logicalType: duration}}
  - {subject: money.proto, type: PROTOBUF, schema: 'syntax = "proto3"; package shop; message Money { sint64 cents = 1; }'}
  - subject: protobuf-value
    type: PROTOBUF
    references: [{name: money.proto, subject: money.proto}]
    schema: |
      syntax = "proto3";
      package shop;
      import "money.proto";
      import "google/protobuf/timestamp.proto";
      message Payment {
        enum Kind { CASH = 0; CARD = 1; }
        Money amount = 1;
        Kind kind = 2;
        repeated int32 parts = 3;
        map<string, double> rates = 4;
        bytes raw = 5;
        string zip_code = 6;
        google.protobuf.Timestamp at = 7;
      }
      message Refund { bool full = 1; }
  - {subject: json-value, type: JSON, compatibility: NONE, schema: {type: object, properties: {zip: {type: string}}}}
topics:
  - name: avro
    records:
      - {key: 1, value: {zip: 10115, count: 007}}
      - {key: -1, value: {zip: 1.10, count: 0x1F, ratio: 1e3, either: 5000000000, colour: BLUE, tags: {a: [true]}}}
      - {value: {zip: no, count: -1, either: {string: "5"}, raw: "\u0007Æ"}}
  - name: logical
    records:
      - value: &logical
          price: 19.90
          big: -1.250
          day: 2020-01-31
          time: "10:00:00.250"
          at: 2020-01-31 11:00+01:00
          local: 2020-01-31T10:00:00
          id: 123e4567-e89b-12d3-a456-426614174000
          span: {months: 1, days: 2, milliseconds: 3}
      - value: {<<: *logical, price: "19.90", day: 1, time: 2, at: 3, local: 4}
      - value: {<<: *logical, price: {hex: "07c6"}}
      - value: {<<: *logical, price: "\u0007Æ"}
      - value: {<<: *logical, price: NA}
      - value: {<<: *logical, price: "12"}
  - name: protobuf
    records:
      - value: {amount: {cents: -250}, kind: CARD, parts: [1, 300], rates: {eur: 1.5}, raw: AP8=, zipCode: 01067, at: "2020-01-31T10:00:00Z"}
      - {value: {full: true}, value_schema: {message: shop.Refund}}
  - name: json
    records:
      - value: {zip: "10115", total: 19.90}
