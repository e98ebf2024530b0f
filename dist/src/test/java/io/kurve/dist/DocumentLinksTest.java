package io.kurve.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Relative links in the documentation lead to files and headings that exist. */
final class DocumentLinksTest {
  @Test
  void everyRelativeLinkResolves() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Page page : Page.all()) {
      brokenLinks(page)
          .forEach(link -> broken.add(Page.ROOT.relativize(page.file()) + ": " + link));
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void theContentsListEveryPage() throws IOException {
    Path docs = Page.ROOT.resolve("docs");
    List<String> pages =
        Page.all().stream()
            .filter(page -> !page.hasMoved())
            .map(page -> docs.relativize(page.file()).toString())
            .filter(name ->
                !name.startsWith("adr/") && !name.startsWith("..") && !name.equals("README.md"))
            .toList();
    assertThat(pages).isNotEmpty().isSubsetOf(Page.read(docs.resolve("README.md")).relativeLinks());
  }

  @Test
  void thePathsInMessagesOfReleasedVersionsResolve() throws IOException {
    String links =
        Files.readString(Path.of("src/test/resources/released-pages.txt"))
            .replaceAll("(?m)^.+$", "[page]($0)");
    Page messages = new Page(Page.ROOT.resolve("README.md"), links);
    assertThat(messages.relativeLinks()).contains("docs/how-to/install.md");
    assertThat(brokenLinks(messages)).isEmpty();
  }

  @Test
  void fileNamesAreLowerCase() throws IOException {
    assertThat(Page.all())
        .filteredOn(page -> !page.hasMoved())
        .map(page -> page.file().getFileName().toString())
        .allMatch(name -> name.matches("([a-z0-9.-]+|README|RUNBOOK|CONTRIBUTING)\\.md"));
  }

  @Test
  void missingFilesAndHeadingsAreFound(@TempDir Path folder) throws IOException {
    Files.writeString(folder.resolve("other.md"), "# I/O `hangs`\n## Steps\n## Steps\n");
    Path file =
        Files.writeString(
            folder.resolve("page.md"),
            """
            # Title
            [a](other.md) [b](other.md#io-hangs) [c](other.md#steps-1) [d](#title)
            [e](https://example.org/page) `[f](in-a-span.md)`
            1. A step:
               ```sh
               [g](in-a-block.md)
               ```
            ```sh
            # comment
            ```
            [h](gone.md) [i](other.md#title) [j](other.md#steps-2) [k](#comment)
            """);
    assertThat(brokenLinks(Page.read(file)))
        .containsExactly("gone.md", "other.md#title", "other.md#steps-2", "#comment");
  }

  private static List<String> brokenLinks(Page page) throws IOException {
    List<String> broken = new ArrayList<>();
    for (String link : page.relativeLinks()) {
      String[] parts = link.split("#", 2);
      Path target = parts[0].isEmpty() ? page.file() : page.file().resolveSibling(parts[0]);
      if (!Files.exists(target)
          || (parts.length == 2 && !Page.read(target).anchors().contains(parts[1]))) {
        broken.add(link);
      }
    }
    return broken;
  }
}
