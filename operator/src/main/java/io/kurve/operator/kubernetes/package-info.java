/** Reading and writing the API server, and the manifests of what a cluster runs on. */
@NullMarked
package io.kurve.operator.kubernetes;

import org.jspecify.annotations.NullMarked;
