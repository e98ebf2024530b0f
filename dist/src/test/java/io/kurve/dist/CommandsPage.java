package io.kurve.dist;

import io.kurve.cli.CommandModel;
import io.kurve.core.option.Syntax;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Renders commands.md from picocli's model and each server's {@link Syntax}. */
final class CommandsPage {
  static final List<String> SERVERS =
      List.of(
          "mds",
          "chunkserver",
          "metaserver",
          "volume-host",
          "keeper",
          "disk-agent",
          "csi",
          "operator");

  private static final int MIN_USES_TO_SHARE = 3;

  private record Argument(String form, String help) {
    String name() {
      return form.split("[ ,]", 2)[0];
    }

    String bullet() {
      return "- " + Markdown.code(form) + ": " + help + "\n";
    }
  }

  private record Usage(String introduction, List<Argument> arguments) {}

  private CommandsPage() {}

  static String render() throws IOException, ReflectiveOperationException {
    List<Usage> commands = new ArrayList<>();
    for (CommandSpec group : children(CommandModel.root())) {
      commands.add(new Usage("### " + group.name(), List.of()));
      collect(group, commands);
    }
    return """
    # Commands

    This page has the `--help` of every command. [Command line](cli.md) has value formats, further behaviour, JSON keys and exit codes.
    """
        + section("Administration", commands)
        + section("Servers", servers());
  }

  private static String section(String title, List<Usage> usages) {
    Collection<Argument> shared = sharedArguments(usages);
    StringBuilder page = new StringBuilder("\n## " + title + "\n\nThese arguments are shared:\n\n");
    shared.forEach(option -> page.append(option.bullet()));
    for (Usage usage : usages) {
      page.append('\n').append(usage.introduction()).append('\n');
      if (!usage.arguments().isEmpty()) {
        page.append('\n');
      }
      List<String> names = new ArrayList<>();
      for (Argument argument : usage.arguments()) {
        if (shared.contains(argument)) {
          names.add(Markdown.code(argument.name()));
        } else {
          page.append(argument.bullet());
        }
      }
      if (!names.isEmpty()) {
        page.append("- Shared: ").append(String.join(", ", names)).append('\n');
      }
    }
    return page.toString();
  }

  /** Only the most frequent meaning of a name is shared, so that the name alone identifies it. */
  private static Collection<Argument> sharedArguments(List<Usage> usages) {
    List<Argument> all = usages.stream().flatMap(usage -> usage.arguments().stream()).toList();
    Map<String, Argument> byName = new TreeMap<>();
    for (Argument argument : all) {
      int uses = Collections.frequency(all, argument);
      if (uses >= MIN_USES_TO_SHARE) {
        byName.merge(
            argument.name(),
            argument,
            (known, next) -> uses > Collections.frequency(all, known) ? next : known);
      }
    }
    return byName.values();
  }

  private static List<CommandSpec> children(CommandSpec command) {
    return new TreeMap<>(command.subcommands())
        .values().stream()
            .map(CommandLine::getCommandSpec)
            .filter(child -> !child.usageMessage().hidden())
            .distinct()
            .toList();
  }

  private static void collect(CommandSpec command, List<Usage> usages) {
    String description = Markdown.prose(command.usageMessage().description());
    List<Argument> own = arguments(command);
    List<CommandSpec> children = children(command);
    // A mere group has no arguments, or those of its default command.
    if (children.stream().anyMatch(child -> arguments(child).containsAll(own))) {
      // A group at the top has its heading already.
      String heading =
          command.parent().parent() == null
              ? ""
              : "#### " + command.parent().name() + " " + command.name() + "\n\n";
      usages.add(new Usage(heading + description, List.of()));
    } else {
      usages.add(new Usage("**" + Markdown.code(synopsis(command)) + "** " + description, own));
    }
    // Subgroups come last, because nothing ends their headings.
    children.stream()
        .sorted(Comparator.comparing(child -> !children(child).isEmpty()))
        .forEach(child -> collect(child, usages));
  }

  private static String synopsis(CommandSpec command) {
    List<String> words = new ArrayList<>(List.of(command.qualifiedName()));
    for (PositionalParamSpec parameter : command.positionalParameters()) {
      String label = parameter.paramLabel() + (parameter.isMultiValue() ? "..." : "");
      words.add(parameter.arity().min() == 0 ? "[" + label + "]" : label);
    }
    for (OptionSpec option : command.options()) {
      // In a group of alternatives, each option counts as required.
      if (option.required() && option.group() == null) {
        words.add(form(option));
      }
    }
    return String.join(" ", words);
  }

  private static List<Argument> arguments(CommandSpec command) {
    Stream<Argument> parameters =
        command.positionalParameters().stream()
            .map(one -> new Argument(one.paramLabel(), Markdown.prose(one.description())))
            .filter(argument -> !argument.help().isEmpty());
    Stream<Argument> options =
        command.options().stream()
            .filter(one -> !one.hidden() && !one.usageHelp() && !one.versionHelp())
            .map(one -> new Argument(form(one), Markdown.prose(one.description())));
    return Stream.concat(parameters, options).toList();
  }

  private static String form(OptionSpec option) {
    String names = String.join(", ", option.names());
    return option.arity().max() == 0 ? names : names + " " + option.paramLabel();
  }

  /** A server's syntax is a private constant, so the sources tell which classes have one. */
  private static List<Usage> servers() throws IOException, ReflectiveOperationException {
    Map<String, Syntax> byName = new HashMap<>();
    for (Path file : TidyTest.javaFiles("main")) {
      if (Files.readString(file).contains("static final Syntax SYNTAX =")) {
        String type = file.toString().replaceAll(".*/src/main/java/|\\.java$", "");
        Field field = Class.forName(type.replace('/', '.')).getDeclaredField("SYNTAX");
        field.setAccessible(true);
        if (field.get(null) instanceof Syntax syntax) {
          byName.put(syntax.server(), syntax);
        }
      }
    }
    return SERVERS.stream()
        .map(name -> server(Objects.requireNonNull(byName.get(name), name + " has no SYNTAX")))
        .toList();
  }

  /** Takes the options from the help, which adds their defaults and conditions. */
  private static Usage server(Syntax syntax) {
    String[] entries = syntax.help().split("\nOptions:\n", 2)[1].split("\n(?= {2}--)");
    List<Argument> options = new ArrayList<>();
    for (int index = 0; index < entries.length; index++) {
      var option = syntax.options().get(index);
      String form = (option.name() + " " + option.label()).strip();
      String help = entries[index].strip().substring(form.length());
      options.add(new Argument(form, Markdown.prose(help)));
    }
    // Indented lines are laid out in columns, which only a code block preserves.
    String description =
        syntax
            .description()
            .strip()
            .replaceAll("(?m)^ +", "    ")
            .replaceAll("(?m)^(\\S.*\n)(?= )", "$1\n");
    return new Usage("### " + syntax.server() + "\n\n" + description, options);
  }
}
