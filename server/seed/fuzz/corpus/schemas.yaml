schemas:
  - subject: payments-value
    type: PROTOBUF
    schema: 'syntax = "proto3"; import "shop/money.proto"; message Payment { Money sum = 1; }'
    references: [{name: shop/money.proto, subject: shop/money.proto}]
records:
  - {topic: payments, key: alice, value: {sum: {cents: 250}}, value_schema: {id: 1, message: Payment}}
