/**
 * The disk agent: finds a machine's disks, says what stands against each, and formats or wipes one
 * when it is told to. It decides nothing and knows no orchestrator.
 */
@NullMarked
package io.kurve.diskagent;

import org.jspecify.annotations.NullMarked;
