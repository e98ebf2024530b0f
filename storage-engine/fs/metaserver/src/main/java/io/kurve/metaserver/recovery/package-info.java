/** Recovery points of file systems in S3: when they are made, and what they keep (ADR 168). */
@NullMarked
package io.kurve.metaserver.recovery;

import org.jspecify.annotations.NullMarked;
