package io.kurve.cli.dashboard;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.kurve.core.id.ClusterId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** All feeds as one JSON object. */
final class PageState {
  /** Instants become ISO 8601 texts, and durations numbers of seconds. */
  private final ObjectMapper json =
      new ObjectMapper()
          .registerModule(new Jdk8Module())
          .registerModule(new JavaTimeModule())
          .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
          .setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);

  private final ClusterId cluster;
  private final List<Feed> feeds;
  private final UnaryOperator<String> commands;

  record View(String cluster, Map<String, Feed.State> feeds) {}

  PageState(ClusterId cluster, List<Feed.Source> sources, UnaryOperator<String> commands) {
    this.cluster = cluster;
    this.feeds = sources.stream().map(source -> new Feed(source, System::nanoTime)).toList();
    this.commands = commands;
  }

  /**
   * Refreshes the feeds that are due. The result is safe inside an HTML script element.
   *
   * @param known the versions that the page has
   * @param wait for the refreshes; a slower feed is sent as it was, with its age
   */
  String read(Set<String> known, Duration wait) throws JsonProcessingException {
    CompletableFuture.allOf(
            feeds.stream().map(Feed::refreshIfDue).toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, wait.toMillis(), TimeUnit.MILLISECONDS)
        .join();
    Map<String, Feed.State> states = new TreeMap<>();
    feeds.forEach(feed -> states.put(feed.name(), feed.state(known, commands)));
    // JSON has this character only inside strings, where the escape means the same.
    return json.writeValueAsString(new View(cluster.toString(), states)).replace("<", "\\u003c");
  }
}
