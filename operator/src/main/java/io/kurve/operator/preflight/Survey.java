package io.kurve.operator.preflight;

import java.util.List;

/**
 * Everything that the reasoning needs.
 *
 * @param kubeletDir the chart's value
 * @param clusters the names of the KurveClusters that exist
 */
record Survey(String kubeletDir, List<String> clusters, List<NodeResult> nodes) {}
