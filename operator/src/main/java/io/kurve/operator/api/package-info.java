/**
 * The custom resources of {@code kurve.io/v1alpha1}; the files in crds/ are generated from these.
 */
@NullMarked
package io.kurve.operator.api;

import org.jspecify.annotations.NullMarked;
