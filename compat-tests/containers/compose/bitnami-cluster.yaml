# SPDX-License-Identifier: Apache-2.0
# As for bitnami/kafka: node ids from 0, no advertised host, SASL for clients and controllers.
x-node: &node
  image: ${IMAGE}
  user: "1001"
  healthcheck:
    test: [CMD, kafka-topics.sh, --bootstrap-server, "localhost:9092", --list]
    interval: 1s
    retries: 60
x-environment: &environment
  KAFKA_KRAFT_CLUSTER_ID: abcdefghijklmnopqrstuv
  KAFKA_CFG_PROCESS_ROLES: controller,broker
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 0@kafka-0:9093,1@kafka-1:9093,2@kafka-2:9093
  KAFKA_CFG_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093,EXTERNAL://:9094
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,EXTERNAL:SASL_PLAINTEXT
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: PLAINTEXT
  KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL: PLAIN
  KAFKA_CFG_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_CFG_OFFSETS_TOPIC_REPLICATION_FACTOR: 3
  KAFKA_CFG_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
  KAFKA_CONTROLLER_USER: controller
  KAFKA_CONTROLLER_PASSWORD: controller-secret
  KAFKA_CLIENT_USERS: alice
  KAFKA_CLIENT_PASSWORDS: alice-secret
services:
  kafka-0:
    <<: *node
    ports: ["127.0.0.1:${GNEISS_PORT_1}:9094"]
    volumes: ["data-0:/bitnami/kafka"]
    environment:
      <<: *environment
      KAFKA_CFG_NODE_ID: 0
      KAFKA_CFG_ADVERTISED_LISTENERS: PLAINTEXT://:9092,EXTERNAL://localhost:${GNEISS_PORT_1}
  kafka-1:
    <<: *node
    ports: ["127.0.0.1:${GNEISS_PORT_2}:9094"]
    volumes: ["data-1:/bitnami/kafka"]
    environment:
      <<: *environment
      KAFKA_CFG_NODE_ID: 1
      KAFKA_CFG_ADVERTISED_LISTENERS: PLAINTEXT://:9092,EXTERNAL://localhost:${GNEISS_PORT_2}
  kafka-2:
    <<: *node
    ports: ["127.0.0.1:${GNEISS_PORT_3}:9094"]
    volumes: ["data-2:/bitnami/kafka"]
    environment:
      <<: *environment
      KAFKA_CFG_NODE_ID: 2
      KAFKA_CFG_ADVERTISED_LISTENERS: PLAINTEXT://:9092,EXTERNAL://localhost:${GNEISS_PORT_3}
volumes:
  data-0:
  data-1:
  data-2:
