/** Runs the MDS pods with their etcd members, or connects them to an external etcd. */
@NullMarked
package io.kurve.operator.etcd;

import org.jspecify.annotations.NullMarked;
