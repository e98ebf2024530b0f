/**
 * The command line for people and scripts: its options, output and exit codes. It talks to servers
 * only over the protocol. It uses their code to read a store offline or to copy metadata.
 */
@NullMarked
package io.kurve.cli;

import org.jspecify.annotations.NullMarked;
