package io.kurve.fsprotocol;

import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.AttributesOrBuilder;
import io.kurve.fsprotocol.v1.Writer;
import java.util.List;

/**
 * What a file's attributes say about the write log entries that are applied. This outlasts a
 * session and its slots, so an append is committed once even after a reboot (F31).
 */
public final class Writers {
  /** Keeps the attributes within one value of the metadata store. */
  static final int MAX_APPENDERS = 100;

  private Writers() {}

  /** A mount commits a file's entries in order, so a later entry stands for the earlier ones. */
  public static boolean isApplied(AttributesOrBuilder file, Writer entry) {
    return covers(file.getLastWriter(), entry)
        || file.getAppendersList().stream().anyMatch(last -> covers(last, entry));
  }

  /** Whether the session may have made appends that {@link #isApplied} no longer knows. */
  public static boolean mayBeForgotten(AttributesOrBuilder file, long session) {
    return session <= file.getForgottenAppender()
        && file.getAppendersList().stream().noneMatch(last -> last.getSession() == session);
  }

  public static void recordAppend(Attributes.Builder file, Writer entry) {
    List<Writer> others =
        file.getAppendersList().stream()
            .filter(last -> last.getSession() != entry.getSession())
            .toList();
    file.clearAppenders().addAllAppenders(others).addAppenders(entry).setLastWriter(entry);
    if (file.getAppendersCount() > MAX_APPENDERS) {
      file.setForgottenAppender(
          Math.max(file.getForgottenAppender(), file.getAppenders(0).getSession()));
      file.removeAppenders(0);
    }
  }

  /** Whether the latest change is another session's, and was made after this data version. */
  public static boolean isChangedByOthers(
      AttributesOrBuilder file, long session, long dataVersion) {
    return file.getLastWriter().getSession() != session && file.getDataVersion() != dataVersion;
  }

  private static boolean covers(Writer last, Writer entry) {
    return last.getSession() == entry.getSession() && last.getEntry() >= entry.getEntry();
  }
}
