apiVersion: v2
name: jumpmq
description: A RabbitMQ-compatible message broker built around the consistent-hash exchange
type: application
version: 0.1.0
appVersion: 0.1.0-SNAPSHOT
kubeVersion: ">=1.27.0-0"
