/**
 * The metadata store in an etcd cluster, shared by several MDS. No other package imports jetcd or
 * Vert.x (ADR 025).
 */
@NullMarked
package io.kurve.metastore.etcd;

import org.jspecify.annotations.NullMarked;
