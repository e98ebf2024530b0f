package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectReference;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.Reason;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes what is found into an object's status, and tells of each change in an event. */
public final class Statuses {

  private static final Logger LOG = LoggerFactory.getLogger(Statuses.class);

  private static final int LONGEST_MESSAGE = 1000;

  private final KubernetesClient client;
  private final InstantSource clock;

  public Statuses(KubernetesClient client, InstantSource clock) {
    this.client = client;
    this.clock = clock;
  }

  /**
   * Fails when somebody has changed the object since it was read: a decision that is recorded so
   * was made on what is true. The object has its new status and version afterwards.
   *
   * @param findings by type; conditions of other types stay
   */
  public <S> void write(
      CustomResource<?, S> object,
      Function<S, List<Condition>> conditionsOf,
      Map<String, Finding> findings,
      Function<List<Condition>, S> status) {
    store(object, conditionsOf, findings, status)
        .forEach(condition -> tell(object, condition.reason(), condition.message()));
  }

  /** As {@link #write}, but without events. Returns the conditions whose reason has changed. */
  public <S> List<Condition> store(
      CustomResource<?, S> object,
      Function<S, List<Condition>> conditionsOf,
      Map<String, Finding> findings,
      Function<List<Condition>, S> status) {
    Optional<S> before = Optional.ofNullable(object.getStatus());
    Map<String, Condition> conditions = new TreeMap<>();
    before.map(conditionsOf).orElse(List.of()).forEach(one -> conditions.put(one.type(), one));
    List<Condition> news = new ArrayList<>();
    findings.forEach((type, finding) -> {
      Optional<Condition> last = Optional.ofNullable(conditions.get(type));
      Condition now = condition(object, type, finding, last);
      conditions.put(type, now);
      boolean quietStart = last.isEmpty() && now.reason() == Reason.AsWanted;
      if (!quietStart && last.filter(one -> one.reason() == now.reason()).isEmpty()) {
        news.add(now);
      }
    });
    S after = status.apply(List.copyOf(conditions.values()));
    if (!before.equals(Optional.of(after))) {
      object.setStatus(after);
      object.setMetadata(client.resource(object).updateStatus().getMetadata());
    }
    return news;
  }

  private Condition condition(
      HasMetadata object, String type, Finding finding, Optional<Condition> last) {
    return new Condition(
        type,
        finding.holds() ? "True" : "False",
        finding.reason(),
        shortened(finding.message()),
        object.getMetadata().getGeneration(),
        last.filter(one -> one.holds() == finding.holds())
            .map(Condition::lastTransitionTime)
            .orElseGet(this::now));
  }

  /** Whether writing the finding would leave the object's condition as it is. */
  public static boolean shows(HasMetadata object, Condition condition, Finding finding) {
    return condition.holds() == finding.holds()
        && condition.reason() == finding.reason()
        && condition.message().equals(shortened(finding.message()))
        && Objects.equals(condition.observedGeneration(), object.getMetadata().getGeneration());
  }

  private static String shortened(String message) {
    return message.length() <= LONGEST_MESSAGE
        ? message
        : message.substring(0, LONGEST_MESSAGE - 3) + "...";
  }

  /** In an event, and in the log. */
  public void tell(HasMetadata object, Reason reason, String message) {
    Event event = event(object, reason, message);
    event.getMetadata().setGenerateName("kurve-");
    client.resource(event).create();
  }

  /** As {@link #tell}, unless an event with this key exists. */
  public void tellOnce(HasMetadata object, Reason reason, String message, String key) {
    Event event = event(object, reason, message);
    event.getMetadata().setName("kurve-" + key);
    if (client.resource(event).get() == null) {
      client.resource(event).create();
    }
  }

  private Event event(HasMetadata object, Reason reason, String message) {
    String namespace = object.getMetadata().getNamespace();
    String name = object.getMetadata().getName();
    LOG.info("{} {}: {}: {}", object.getKind(), name, reason, message);
    ObjectReference about = new ObjectReference();
    about.setApiVersion(object.getApiVersion());
    about.setKind(object.getKind());
    about.setName(name);
    about.setNamespace(namespace);
    about.setUid(object.getMetadata().getUid());
    Event event = new Event();
    event.setMetadata(new ObjectMeta());
    // Where the events of all that has no namespace are.
    event.getMetadata().setNamespace(Objects.requireNonNullElse(namespace, "default"));
    event.setInvolvedObject(about);
    event.setType(reason.warns() ? "Warning" : "Normal");
    event.setReason(reason.name());
    event.setMessage(message);
    event.setSource(new io.fabric8.kubernetes.api.model.EventSource("kurve-operator", null));
    event.setFirstTimestamp(now());
    event.setLastTimestamp(now());
    event.setCount(1);
    return event;
  }

  private String now() {
    return clock.instant().truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
