package io.kurve.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a standby's search passes to the next one, which then reads only the records that can change
 * the result (rule R3). A cursor is never stored, and an unusable one only costs a full search.
 *
 * <pre>
 *   1/QUERY/LAST_FULL_SEARCH/SINCE/VOLUME=FLOOR,.../ANCHOR,...
 * </pre>
 *
 * @param query the query's digest
 * @param since on the other volumes, the backups that started earlier are of other claims
 */
record SearchCursor(String query, Instant lastFullSearch, Instant since, FollowedVolumes followed) {
  /** A full search finds the backups whose ids are too old, such as copies from another bucket. */
  static final Duration MAX_AGE = Duration.ofHours(1);

  /** Linux allows 128 KiB for an environment variable. */
  private static final int MAX_LENGTH = 100 << 10;

  private static final Pattern FORMAT =
      Pattern.compile(
          "1/(?<query>\\w+)/(?<full>\\d{1,15})/(?<since>-?\\d{1,15})/(?<floors>[^/]*)/(?<anchors>[^/]*)");
  private static final Pattern FLOOR = Pattern.compile(BackupName.PART + "=" + BackupId.PATTERN);

  /** Empty for any other text, such as another release's cursor. */
  static Optional<SearchCursor> parse(String text) {
    Matcher parts = FORMAT.matcher(text);
    if (!parts.matches()
        || !items(parts, "floors").allMatch(FLOOR.asMatchPredicate())
        || !items(parts, "anchors").allMatch(id -> id.matches(BackupId.PATTERN))) {
      return Optional.empty();
    }
    return Optional.of(
        new SearchCursor(
            parts.group("query"),
            Instant.ofEpochMilli(Long.parseLong(parts.group("full"))),
            Instant.ofEpochMilli(Long.parseLong(parts.group("since"))),
            new FollowedVolumes(
                FollowedVolumes.floorsOf(
                    items(parts, "floors")
                        .map(floor -> floor.split("=", 2))
                        .map(floor -> new BackupPlace(floor[0], new BackupId(floor[1])))),
                items(parts, "anchors").map(BackupId::new).collect(Collectors.toSet()))));
  }

  private static Stream<String> items(Matcher parts, String group) {
    String list = parts.group(group);
    return list.isEmpty() ? Stream.empty() : Stream.of(list.split(",", -1));
  }

  /** Empty if the cursor is too long to be passed on. */
  Optional<String> format() {
    return Optional.of(
            "1/%s/%d/%d/%s/%s"
                .formatted(
                    query,
                    lastFullSearch.toEpochMilli(),
                    since.toEpochMilli(),
                    joined(followed.floors().entrySet().stream().map(SearchCursor::format)),
                    joined(followed.anchors().stream().map(BackupId::value))))
        .filter(text -> text.length() <= MAX_LENGTH);
  }

  private static String format(Map.Entry<String, BackupId> floor) {
    return floor.getKey() + "=" + floor.getValue();
  }

  private static String joined(Stream<String> items) {
    return items.sorted().collect(Collectors.joining(","));
  }

  boolean isUsable(String askedQuery, Instant now) {
    return query.equals(askedQuery)
        && Duration.between(lastFullSearch, now).abs().compareTo(MAX_AGE) < 0;
  }

  SearchCursor withSince(Instant earlier) {
    return new SearchCursor(query, lastFullSearch, earlier, followed);
  }

  /** Whether the next search must read this backup. */
  boolean covers(BackupPlace backup) {
    BackupId floor = followed.floors().get(backup.volume());
    return floor == null ? !backup.id().time().isBefore(since) : backup.id().compareTo(floor) >= 0;
  }
}
