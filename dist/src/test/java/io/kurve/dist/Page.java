package io.kurve.dist;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** One Markdown page of the documentation. */
record Page(Path file, String text) {
  static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  /** A code block in a list item is indented. */
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^( *)```[^\\n]*\\n(.*?)^ *```");

  private static final Pattern BLOCK_NAME = Pattern.compile("(?m)^ *```\\w+ (\\S+)$");
  private static final Pattern CODE_SPAN = Pattern.compile("`[^`]*`");
  private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
  private static final Pattern URL = Pattern.compile("[a-z]+:.*");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ +(.*?) *$");

  static Page read(Path file) throws IOException {
    return new Page(file, Files.readString(file));
  }

  /** README.md, CONTRIBUTING.md and every page below docs/. */
  static List<Page> all() throws IOException {
    List<Page> pages = new ArrayList<>();
    pages.add(read(ROOT.resolve("README.md")));
    pages.add(read(ROOT.resolve("CONTRIBUTING.md")));
    try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
      for (Path file : files.filter(path -> path.toString().endsWith(".md")).sorted().toList()) {
        pages.add(read(file));
      }
    }
    return pages;
  }

  /** The contents of the code blocks, without the indentation of their fences. */
  List<String> codeBlocks() {
    return CODE_BLOCK
        .matcher(text)
        .results()
        .map(block -> block.group(2).indent(-block.group(1).length()))
        .toList();
  }

  /** Whether the page only leads from a path that released messages print to the current page. */
  boolean hasMoved() {
    return text.startsWith("# This page has moved\n");
  }

  /** The names of the blocks that {@code build/example} can run. */
  List<String> blockNames() {
    return BLOCK_NAME.matcher(text).results().map(found -> found.group(1)).toList();
  }

  /** The text outside code blocks. */
  String prose() {
    return CODE_BLOCK.matcher(text).replaceAll("");
  }

  /** The targets of the links that stay in the repository, as they are written. */
  List<String> relativeLinks() {
    return LINK.matcher(CODE_SPAN.matcher(prose()).replaceAll(""))
        .results()
        .map(link -> link.group(1))
        .filter(target -> !URL.matcher(target).matches())
        .toList();
  }

  /** The anchors that GitHub gives the headings; a repeated heading gets a number. */
  Set<String> anchors() {
    Set<String> anchors = new HashSet<>();
    for (String heading : HEADING.matcher(prose()).results().map(one -> one.group(1)).toList()) {
      String plain =
          heading.toLowerCase(Locale.ROOT).replaceAll("[^\\p{L}\\p{N} _-]", "").replace(' ', '-');
      String anchor = plain;
      for (int repeat = 1; !anchors.add(anchor); repeat++) {
        anchor = plain + "-" + repeat;
      }
    }
    return anchors;
  }
}
