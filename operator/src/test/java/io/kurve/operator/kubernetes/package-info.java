/** The manifests of a cluster, without an API server. */
@NullMarked
package io.kurve.operator.kubernetes;

import org.jspecify.annotations.NullMarked;
