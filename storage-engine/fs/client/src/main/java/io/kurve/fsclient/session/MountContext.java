package io.kurve.fsclient.session;

import io.kurve.core.telemetry.Tracer;
import io.kurve.fsclient.ClientMetrics;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.cache.DiskCache;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.MountFolder;
import io.kurve.fsclient.cache.SliceFiles;
import io.kurve.fsclient.cache.UploadMemory;
import io.kurve.fsprotocol.SliceStore;

/** What the parts of one mount share. */
public record MountContext(
    MountSettings settings,
    MountFolder folder,
    Lifetime lifetime,
    Ledger ledger,
    Session session,
    SliceStore store,
    DiskCache cache,
    SliceFiles sliceFiles,
    UploadMemory uploadMemory,
    ClientMetrics metrics,
    Tracer tracer) {}
