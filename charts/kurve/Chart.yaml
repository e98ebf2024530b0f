apiVersion: v2
name: kurve
description: Replicated block storage for Kubernetes
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.31.0-0"
