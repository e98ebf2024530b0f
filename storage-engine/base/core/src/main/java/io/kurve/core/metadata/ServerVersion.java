package io.kurve.core.metadata;

/**
 * The version of Kurve that a server runs.
 *
 * @param role the command that starts the server, such as {@code volume-host}
 */
public record ServerVersion(String role, String name, String version) {}
