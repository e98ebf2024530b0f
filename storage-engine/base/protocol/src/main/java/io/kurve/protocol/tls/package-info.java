/**
 * Mutual TLS 1.3 below frames and gRPC: a process's certificates, their reloading, and the choice
 * of transport for each connection. {@link io.kurve.protocol.tls.TlsCredentials} and {@link
 * io.kurve.protocol.tls.TlsMaterial} are for other modules; the rest is internal to this one.
 */
@NullMarked
package io.kurve.protocol.tls;

import org.jspecify.annotations.NullMarked;
