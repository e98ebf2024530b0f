package io.kurve.operator.engine;

import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.FileSystemAccess;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.security.TlsStatus;
import java.util.concurrent.CompletionStage;

/** One cluster's servers, as a pass reaches them. */
public interface Engine extends AutoCloseable {

  ClusterInspection inspection();

  VolumeAdmin volumes();

  Provisioning provisioning();

  FileSystems fileSystems();

  FileSystemAccess fileSystemAccess();

  Maintenance maintenance();

  FormatUpgrade formatUpgrade();

  Pools pools();

  Scrubbing scrubbing();

  Snapshots snapshots();

  SpaceUsage spaceUsage();

  CompletionStage<TlsStatus> tlsStatus();

  /** Whether the image of the MDS that answers has batches (ADR 225). */
  CompletionStage<Boolean> supportsBatches();

  DiskAgent agent(HostAndPort address);

  @Override
  void close();
}
