# SPDX-License-Identifier: Apache-2.0
# The seed of the browser test of the schema pages.
schemas:
  - subject: shop/money.proto
    type: PROTOBUF
    schema: 'syntax = "proto3"; message Money { int32 cents = 1; }'
  - subject: payments-value
    type: PROTOBUF
    schema: 'syntax = "proto3"; import "shop/money.proto"; message Payment { Money sum = 1; }'
    references: [{name: shop/money.proto, subject: shop/money.proto}]
  - subject: orders-value
    schema: {type: record, name: Order, fields: [{name: id, type: int}]}
  - subject: orders-value
    schema: {type: record, name: Order, fields: [{name: id, type: long}]}
  - subject: orders-value
    schema: {type: record, name: Order, fields: [{name: id, type: long, doc: <b>unique</b>}]}
records:
  - {topic: payments, key: alice, value: {sum: {cents: 250}}}
