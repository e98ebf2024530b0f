//go:build pin

// Package suite keeps in go.mod what Kubernetes' e2e.test needs: a test binary cannot be a tool.
package suite

import _ "k8s.io/kubernetes/test/e2e"
