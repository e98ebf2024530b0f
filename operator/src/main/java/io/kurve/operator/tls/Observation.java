package io.kurve.operator.tls;

import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsStatus;
import io.kurve.operator.engine.Answer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * What a reconciliation has found out for the {@link TlsPlanner}.
 *
 * @param kubeletDelay within which every kubelet refreshes a mounted Secret
 * @param expiries of the certificates in the roles' Secrets
 * @param outdatedPods the pods and Jobs that do not mount the credentials of the current step
 * @param outdatedDrivers the CSI driver's pods from a chart without TLS
 * @param hasEncryptedVolumes asked only while the mode is being lowered
 */
record Observation(
    Instant now,
    Duration kubeletDelay,
    Answer<TlsStatus> status,
    Map<CertificateRole, Instant> expiries,
    List<String> outdatedPods,
    List<String> outdatedDrivers,
    Answer<Boolean> hasEncryptedVolumes) {}
