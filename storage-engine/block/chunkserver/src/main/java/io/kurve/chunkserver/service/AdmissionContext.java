package io.kurve.chunkserver.service;

import io.kurve.core.failure.FaultHandler;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * What all copysets of a chunkserver share at admission.
 *
 * @param io bounded: throws RejectedExecutionException when full
 */
record AdmissionContext(
    SpaceGate space,
    ServiceMetrics metrics,
    SlowLog slowLog,
    LongSupplier nanoTime,
    Executor io,
    FaultHandler faults) {}
