# SPDX-License-Identifier: Apache-2.0
# As for apache/kafka: three combined nodes without a cluster id, which that image has built in.
x-node: &node
  image: ${IMAGE}
  healthcheck:
    test: /opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:19092
    interval: 1s
    retries: 60
x-environment: &environment
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093
  KAFKA_LISTENERS: PLAINTEXT://:19092,CONTROLLER://:9093,PLAINTEXT_HOST://:9092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
  KAFKA_LOG_DIRS: /tmp/kraft-combined-logs
services:
  kafka-1:
    <<: *node
    hostname: kafka-1
    ports: ["127.0.0.1:${GNEISS_PORT_1}:9092"]
    volumes: ["data-1:/tmp/kraft-combined-logs"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-1:19092,PLAINTEXT_HOST://localhost:${GNEISS_PORT_1}
  kafka-2:
    <<: *node
    hostname: kafka-2
    ports: ["127.0.0.1:${GNEISS_PORT_2}:9092"]
    volumes: ["data-2:/tmp/kraft-combined-logs"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-2:19092,PLAINTEXT_HOST://localhost:${GNEISS_PORT_2}
  kafka-3:
    <<: *node
    hostname: kafka-3
    ports: ["127.0.0.1:${GNEISS_PORT_3}:9092"]
    volumes: ["data-3:/tmp/kraft-combined-logs"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-3:19092,PLAINTEXT_HOST://localhost:${GNEISS_PORT_3}
volumes:
  data-1:
  data-2:
  data-3:
