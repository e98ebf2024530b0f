package io.kurve.operator.reconcile;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.api.Mesh;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Statuses;
import io.kurve.protocol.control.ClusterContact;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * What all passes work with.
 *
 * @param namespace the operator's, where the pods of all clusters run
 * @param image for clusters that name none
 * @param pullSecrets the names of the image pull Secrets of all pods
 * @param mesh that the operator and the CSI driver are in
 * @param kubeletDelay within which every kubelet refreshes a mounted Secret
 */
public record OperatorContext(
    KubernetesClient client,
    String namespace,
    String image,
    List<String> pullSecrets,
    Optional<Mesh> mesh,
    Duration kubeletDelay,
    Function<ClusterContact, Engine> engines,
    InstantSource clock,
    Statuses statuses) {}
