package io.kurve.fsclient;

import io.kurve.core.telemetry.Tracer;
import io.kurve.fsprotocol.SliceStore;

/** What the parts of one mount share. */
record MountContext(
    MountSettings settings,
    MountFolder folder,
    Lifetime lifetime,
    Ledger ledger,
    Session session,
    SliceStore store,
    DiskCache cache,
    UploadMemory uploadMemory,
    ClientMetrics metrics,
    Tracer tracer) {}
