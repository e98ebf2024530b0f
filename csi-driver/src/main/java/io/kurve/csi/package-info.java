/**
 * The CSI driver {@code csi.kurve.io}. It keeps no state of its own but a node's notes of what it
 * has staged, and does not talk to Kubernetes: side-cars and the kubelet call it.
 */
@NullMarked
package io.kurve.csi;

import org.jspecify.annotations.NullMarked;
