/**
 * The operator: makes clusters of {@code KurveCluster}s and keeps them. The only module that talks
 * to Kubernetes. Storage does not need it: while it is away only changes wait.
 *
 * <p>A package uses only the packages in the lines below its own:
 *
 * <pre>
 *   this package                  starts the process, and registers the reconcilers
 *   backup, metrics, preflight    backups and restores, metrics, checks before an installation
 *   cluster                       orders the steps that create, recover and delete a cluster
 *   disk, etcd, volume            steps for disks, for the MDS with its etcd, and for volumes
 *   pool                          steps for pools
 *   rollout, tls                  steps for restarts, format versions and certificates
 *   failover, reconcile           moves pods off lost nodes; what all steps share
 *   engine, kubernetes            the clients of Kurve's servers and of the API server
 *   api                           the custom resources
 * </pre>
 */
@NullMarked
package io.kurve.operator;

import org.jspecify.annotations.NullMarked;
