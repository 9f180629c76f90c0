# SPDX-License-Identifier: Apache-2.0
# One broker with two listeners, because a container cannot see how its ports are mapped:
#   inside the compose network   gneiss:9092       (listener PLAINTEXT)
#   on this machine              localhost:19092   (listener HOST; the port that is told to clients
#                                                   must be the one left of the colon below)
#   the console                  http://localhost:19644/ (no login: publish it on loopback only)
#   the Schema Registry          http://gneiss:8081, http://localhost:8081 or GNEISS_REGISTRY_PORT

# Or three nodes, each a broker and a controller (docs/cluster.md): docker compose --profile cluster up
#   inside the compose network   gneiss-1:9092, gneiss-2:9092, gneiss-3:9092
#   on this machine              localhost:19093 to 19095, or GNEISS_PORT_1 to GNEISS_PORT_3
#   the consoles                 localhost:19645 to 19647, or GNEISS_HTTP_PORT_1 to GNEISS_HTTP_PORT_3
#   the Schema Registry          port 8081 of each node; localhost:18081 to 18083, or GNEISS_REGISTRY_PORT_1 to _3

# Or a proxy for another cluster (docs/proxy.md): GNEISS_PROXY=HOST:PORT docker compose --profile proxy up
#   inside the compose network   gneiss-proxy:9092
#   on this machine              localhost:19192, and 19193 to 19202 for up to ten GNEISS_PROXY_NODE_IDS
#   metrics                      http://localhost:19648/metrics
x-node: &node
  profiles: [cluster]
  image: ${GNEISS_IMAGE:-gneiss}
  pull_policy: never  # gneiss-1 builds it
  healthcheck:
    test: [CMD, gneiss, health]
    interval: 5s
    start_period: 60s
  stop_grace_period: 60s
  restart: unless-stopped
x-node-environment: &node-environment
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@gneiss-1:9093,2@gneiss-2:9093,3@gneiss-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093,HOST://:19092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,HOST:PLAINTEXT
  KAFKA_CONSOLE_ACCESS: container
  KAFKA_SCHEMA_REGISTRY_LISTENERS: http://0.0.0.0:8081

services:
  gneiss:
    profiles: [standalone, ""]  # the default, by .env; the empty name does the same without that file
    build: .
    image: gneiss
    command:
      - --data_dir=/var/lib/gneiss
      - --listeners=PLAINTEXT://0.0.0.0:9092,HOST://0.0.0.0:19092
      - --set=listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
      - --set=advertised.listeners=PLAINTEXT://gneiss:9092,HOST://localhost:19092
      - --http_address=0.0.0.0:19644
      - --set=console.access=container
      - --set=schema.registry.listeners=http://0.0.0.0:8081
    ports:
      - "127.0.0.1:19092:19092"
      - "127.0.0.1:19644:19644"
      - "127.0.0.1:${GNEISS_REGISTRY_PORT:-8081}:8081"
    volumes:
      - gneiss-data:/var/lib/gneiss
    stop_grace_period: 30s
    restart: unless-stopped

  gneiss-1:
    <<: *node
    build: .
    hostname: gneiss-1
    command: [container, "--http_address=0.0.0.0:${GNEISS_HTTP_PORT_1:-19645}"]
    environment:
      <<: *node-environment
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://gneiss-1:9092,HOST://localhost:${GNEISS_PORT_1:-19093}
    ports:
      - "127.0.0.1:${GNEISS_PORT_1:-19093}:19092"
      - "127.0.0.1:${GNEISS_HTTP_PORT_1:-19645}:${GNEISS_HTTP_PORT_1:-19645}"
      - "127.0.0.1:${GNEISS_REGISTRY_PORT_1:-18081}:8081"
    volumes:
      - gneiss-data-1:/var/lib/gneiss

  gneiss-2:
    <<: *node
    hostname: gneiss-2
    command: [container, "--http_address=0.0.0.0:${GNEISS_HTTP_PORT_2:-19646}"]
    environment:
      <<: *node-environment
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://gneiss-2:9092,HOST://localhost:${GNEISS_PORT_2:-19094}
    ports:
      - "127.0.0.1:${GNEISS_PORT_2:-19094}:19092"
      - "127.0.0.1:${GNEISS_HTTP_PORT_2:-19646}:${GNEISS_HTTP_PORT_2:-19646}"
      - "127.0.0.1:${GNEISS_REGISTRY_PORT_2:-18082}:8081"
    volumes:
      - gneiss-data-2:/var/lib/gneiss

  gneiss-3:
    <<: *node
    hostname: gneiss-3
    command: [container, "--http_address=0.0.0.0:${GNEISS_HTTP_PORT_3:-19647}"]
    environment:
      <<: *node-environment
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://gneiss-3:9092,HOST://localhost:${GNEISS_PORT_3:-19095}
    ports:
      - "127.0.0.1:${GNEISS_PORT_3:-19095}:19092"
      - "127.0.0.1:${GNEISS_HTTP_PORT_3:-19647}:${GNEISS_HTTP_PORT_3:-19647}"
      - "127.0.0.1:${GNEISS_REGISTRY_PORT_3:-18083}:8081"
    volumes:
      - gneiss-data-3:/var/lib/gneiss

  gneiss-proxy:
    profiles: [proxy]
    build: .
    image: ${GNEISS_IMAGE:-gneiss}
    command:
      - --proxy=${GNEISS_PROXY:-gneiss:9092}  # by default the broker of --profile standalone
      - --listeners=PLAINTEXT://0.0.0.0:9092,HOST://0.0.0.0:19192
      - --set=listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
      - --set=advertised.listeners=PLAINTEXT://gneiss-proxy:9092,HOST://localhost:19192
      - --set=upstream.proxy.node.ids=${GNEISS_PROXY_NODE_IDS:-0-9}
      - --http_address=0.0.0.0:19648
    ports:
      - "127.0.0.1:19192-19202:19192-19202"
      - "127.0.0.1:19648:19648"
    healthcheck:
      test: [CMD, gneiss, health, --set=upstream.proxy.enable=true]
      interval: 5s
    restart: unless-stopped

volumes:
  gneiss-data:
  gneiss-data-1:
  gneiss-data-2:
  gneiss-data-3:
