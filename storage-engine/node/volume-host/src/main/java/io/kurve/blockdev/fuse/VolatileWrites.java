package io.kurve.blockdev.fuse;

/**
 * Marks a volume whose completed writes are not durable yet, so that flushes must reach it. The
 * fault harness serves its failing disks as such volumes.
 */
public interface VolatileWrites {}
