package io.kurve.cli.command;

import io.kurve.diagnosis.why.Explanation;
import io.kurve.diagnosis.why.Why;
import java.io.IOException;
import java.time.Instant;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve why}, which only the kubectl plugin calls. */
@Command(
    name = "why",
    hidden = true,
    description =
        "Explains trouble from the objects that the kubectl plugin writes to standard input.",
    mixinStandardHelpOptions = true)
public final class WhyCommand implements Callable<Integer> {
  private final Session session;

  @Parameters(
      paramLabel = "OBJECT",
      arity = "0..1",
      description = "pvc/NAME or pod/NAME (default: all of Kurve)")
  @Nullable String subject;

  @Option(names = "--namespace", paramLabel = "NAME", description = "the object's namespace")
  String namespace = "default";

  @Option(
      names = "--kurve-namespace",
      paramLabel = "NAME",
      required = true,
      description = "the namespace of Kurve's pods")
  String kurveNamespace = "";

  @Mixin OutputOption output = new OutputOption();

  public WhyCommand(Session session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    Explanation found =
        subject == null
            ? Why.everything(System.in, kurveNamespace, Instant.now())
            : Why.about(subject, namespace, System.in, kurveNamespace, Instant.now());
    session.print(
        output,
        new Explanation(found.steps(), Reasons.shown(found.problems(), session.console())),
        found::text);
    return 0;
  }
}
