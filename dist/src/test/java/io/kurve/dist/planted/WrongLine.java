package io.kurve.dist.planted;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.dist.SourceTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;

/**
 * A mistake in one line of the product. It is made in a copy of the source, whose classes are to
 * stand before the right ones in a class path: the product knows nothing of it.
 *
 * @param type its path below the module's package
 */
public record WrongLine(String room, String type, String right, String wrong) {
  /** Returns the folder, for a class path. */
  public Path compile(Path folder) throws IOException {
    Path changed = Files.createDirectories(folder).resolve(source().getFileName());
    Files.writeString(changed, changedSource());
    String[] arguments = {
      "-proc:none",
      "-nowarn",
      "-cp",
      System.getProperty("java.class.path"),
      "-d",
      folder.toString(),
      changed.toString()
    };
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
        .as("compiling %s", changed)
        .isZero();
    return folder;
  }

  String changedSource() throws IOException {
    String text = Files.readString(source());
    assertThat(text)
        .withFailMessage("%s must have `%s` once: a bug is planted there", source(), right)
        .containsOnlyOnce(right);
    return text.replace(right, wrong);
  }

  private Path source() {
    return SourceTree.moduleOf(room).resolve("src/main/java/io/kurve", room, type + ".java");
  }
}
