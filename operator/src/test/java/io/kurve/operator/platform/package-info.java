/** How Kurve fits a platform: network policies, ports, service meshes and Argo CD. */
@NullMarked
package io.kurve.operator.platform;

import org.jspecify.annotations.NullMarked;
