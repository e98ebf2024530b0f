package io.kurve.operator.cluster;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.kubernetes.Statuses;
import io.kurve.protocol.control.ClusterContact;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Function;

/**
 * What all passes work with.
 *
 * @param namespace the operator's, where the pods of all clusters run
 * @param image for clusters that name none
 * @param pullSecrets the names of the image pull Secrets of all pods
 */
public record OperatorContext(
    KubernetesClient client,
    String namespace,
    String image,
    List<String> pullSecrets,
    Function<ClusterContact, Engine> engines,
    InstantSource clock,
    Statuses statuses) {}
