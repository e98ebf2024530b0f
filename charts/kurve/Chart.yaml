apiVersion: v2
name: kurve
description: Replicated block volumes and shared file systems for Kubernetes
type: application
# build/version writes both versions.
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.31.0-0"
