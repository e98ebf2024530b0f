package io.kurve.operator.api;

/** What texts in a spec must look like. */
public final class Forms {

  static final String GROUP = "kurve.io";
  static final String VERSION = "v1alpha1";
  static final String SIZE = "^[1-9][0-9]{0,5}(Mi|Gi|Ti)$";
  static final String DURATION = "^(0|[0-9]{1,4}(s|m|h)|[0-9]{1,3}d)$";
  public static final String OBJECT_NAME = "^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$";
  static final String AGE = "^[1-9][0-9]{0,2}(m|h|d)$";
  static final String SHORT_NAME = "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$";
  static final String SERVER_URL =
      "^https?://([A-Za-z0-9][-.A-Za-z0-9]*|\\[[0-9A-Fa-f:.]+\\])(:[0-9]{1,5})?/?$";
  static final String LOG_LEVEL = "^(error|warn|info|debug)$";
  static final String UNCHANGED = "self == oldSelf";

  private Forms() {}
}
