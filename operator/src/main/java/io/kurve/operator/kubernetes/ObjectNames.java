package io.kurve.operator.kubernetes;

import io.kurve.operator.api.Forms;
import java.util.regex.Pattern;

/**
 * Checks a name before it becomes part of a request's path. Kubernetes accepts any text as a pod's
 * claimName, as a claim's volumeName and in an annotation.
 */
public final class ObjectNames {
  private static final Pattern NAME = Pattern.compile(Forms.OBJECT_NAME);

  private ObjectNames() {}

  public static boolean isValid(String name) {
    return NAME.matcher(name).matches();
  }
}
