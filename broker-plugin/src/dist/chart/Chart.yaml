apiVersion: v2
name: jumpmq
description: A RabbitMQ-compatible message broker that keeps each key in order across consumers
type: application
version: 2.0.0
appVersion: 2.0.0
kubeVersion: ">=1.27.0-0"
