/** Explains trouble from Kubernetes' objects and the MDS's answers, without calling either. */
@NullMarked
package io.kurve.cli.why;

import org.jspecify.annotations.NullMarked;
