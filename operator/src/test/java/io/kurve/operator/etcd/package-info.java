/** Tests of etcd's certificates that need no API server. */
@NullMarked
package io.kurve.operator.etcd;

import org.jspecify.annotations.NullMarked;
