/** The controller service: each call reads the MDS and then makes one transaction there. */
@NullMarked
package io.kurve.csi.controller;

import org.jspecify.annotations.NullMarked;
