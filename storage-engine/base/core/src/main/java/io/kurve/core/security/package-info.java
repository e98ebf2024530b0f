/** The roles, TLS modes and keys that the processes of a cluster agree on. */
@NullMarked
package io.kurve.core.security;

import org.jspecify.annotations.NullMarked;
