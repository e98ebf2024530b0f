/** Tests of the controller. */
@NullMarked
package io.kurve.csi.controller;

import org.jspecify.annotations.NullMarked;
