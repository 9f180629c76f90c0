# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: gneiss
description: A Kafka-protocol broker, as one node or a cluster
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.28.0-0"
