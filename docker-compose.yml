# SPDX-License-Identifier: Apache-2.0
# One broker with two listeners, because a container cannot see how its ports are mapped:
#   inside the compose network   gneiss:9092       (listener PLAINTEXT)
#   on this machine              localhost:19092   (listener HOST; the port that is told to clients
#                                                   must be the one left of the colon below)

# Three brokers that keep copies for each other (docs/cluster.md), with Apache Kafka's controllers:
# docker compose --profile cluster up. Inside the network gneiss-1:9092 and so on, on this machine
# localhost:19093 to 19095. The single broker runs beside them, unless these three are named.
x-controller: &controller
  profiles: [cluster]
  image: apache/kafka:4.4.0
  restart: unless-stopped
x-controller-environment: &controller-environment
  CLUSTER_ID: Z25laXNzLWNsdXN0ZXItMQ
  KAFKA_HEAP_OPTS: -Xmx128m
  KAFKA_PROCESS_ROLES: controller
  KAFKA_LOG_DIRS: /var/lib/kafka/data
  KAFKA_LISTENERS: CONTROLLER://:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_MIN_INSYNC_REPLICAS: 2  # of the cluster; what the brokers say of it does not count
  KAFKA_CONTROLLER_QUORUM_VOTERS: 101@controller-1:9093,102@controller-2:9093,103@controller-3:9093
x-member: &member
  profiles: [cluster]
  build: .
  image: gneiss
  depends_on: [controller-1, controller-2, controller-3]
  healthcheck:
    test: [CMD, gneiss, health]
    interval: 5s
    start_period: 120s  # three JVMs have to start and elect first
  stop_grace_period: 60s
  restart: unless-stopped

services:
  gneiss:
    build: .
    image: gneiss
    command:
      - --data_dir=/var/lib/gneiss
      - --listeners=PLAINTEXT://0.0.0.0:9092,HOST://0.0.0.0:19092
      - --set=listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
      - --set=advertised.listeners=PLAINTEXT://gneiss:9092,HOST://localhost:19092
    ports:
      - "127.0.0.1:19092:19092"
    volumes:
      - gneiss-data:/var/lib/gneiss
    stop_grace_period: 30s
    restart: unless-stopped

  controller-1:
    <<: *controller
    hostname: controller-1  # which it tells to brokers
    environment:
      <<: *controller-environment
      KAFKA_NODE_ID: 101
    volumes:
      - controller-data-1:/var/lib/kafka/data

  controller-2:
    <<: *controller
    hostname: controller-2  # which it tells to brokers
    environment:
      <<: *controller-environment
      KAFKA_NODE_ID: 102
    volumes:
      - controller-data-2:/var/lib/kafka/data

  controller-3:
    <<: *controller
    hostname: controller-3  # which it tells to brokers
    environment:
      <<: *controller-environment
      KAFKA_NODE_ID: 103
    volumes:
      - controller-data-3:/var/lib/kafka/data

  gneiss-1:
    <<: *member
    command:
      - --data_dir=/var/lib/gneiss
      - --listeners=PLAINTEXT://0.0.0.0:9092,HOST://0.0.0.0:19093
      - --set=process.roles=broker
      - --set=node.id=1
      - --set=controller.quorum.bootstrap.servers=controller-1:9093,controller-2:9093,controller-3:9093
      - --set=controller.listener.names=CONTROLLER
      - --set=listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
      - --set=advertised.listeners=PLAINTEXT://gneiss-1:9092,HOST://localhost:19093
    ports:
      - "127.0.0.1:19093:19093"
    volumes:
      - gneiss-data-1:/var/lib/gneiss

  gneiss-2:
    <<: *member
    command:
      - --data_dir=/var/lib/gneiss
      - --listeners=PLAINTEXT://0.0.0.0:9092,HOST://0.0.0.0:19094
      - --set=process.roles=broker
      - --set=node.id=2
      - --set=controller.quorum.bootstrap.servers=controller-1:9093,controller-2:9093,controller-3:9093
      - --set=controller.listener.names=CONTROLLER
      - --set=listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
      - --set=advertised.listeners=PLAINTEXT://gneiss-2:9092,HOST://localhost:19094
    ports:
      - "127.0.0.1:19094:19094"
    volumes:
      - gneiss-data-2:/var/lib/gneiss

  gneiss-3:
    <<: *member
    command:
      - --data_dir=/var/lib/gneiss
      - --listeners=PLAINTEXT://0.0.0.0:9092,HOST://0.0.0.0:19095
      - --set=process.roles=broker
      - --set=node.id=3
      - --set=controller.quorum.bootstrap.servers=controller-1:9093,controller-2:9093,controller-3:9093
      - --set=controller.listener.names=CONTROLLER
      - --set=listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
      - --set=advertised.listeners=PLAINTEXT://gneiss-3:9092,HOST://localhost:19095
    ports:
      - "127.0.0.1:19095:19095"
    volumes:
      - gneiss-data-3:/var/lib/gneiss

volumes:
  controller-data-1:
  controller-data-2:
  controller-data-3:
  gneiss-data:
  gneiss-data-1:
  gneiss-data-2:
  gneiss-data-3:
