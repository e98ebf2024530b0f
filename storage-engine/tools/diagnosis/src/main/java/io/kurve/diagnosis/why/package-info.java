/** Explains trouble from Kubernetes' objects and the MDS's answers, without calling either. */
@NullMarked
package io.kurve.diagnosis.why;

import org.jspecify.annotations.NullMarked;
