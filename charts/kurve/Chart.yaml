apiVersion: v2
name: kurve
description: Replicated block volumes and shared file systems for Kubernetes
type: application
# build/version writes both versions.
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.31.0-0"
