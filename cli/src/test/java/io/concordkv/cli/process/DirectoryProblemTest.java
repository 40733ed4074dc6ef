package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoryProblemTest {
  @Test
  void an_obstructing_file_or_broken_link_is_named(@TempDir Path directory) throws IOException {
    var file = Files.createFile(directory.resolve("file"));
    var link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("gone"));
    assertThat(DirectoryProblem.of(file)).hasValue(file + " is a file, not a directory");
    assertThat(DirectoryProblem.of(file.resolve("a/b")))
        .hasValue(file + "/a/b cannot be created: " + file + " is a file, not a directory");
    assertThat(DirectoryProblem.of(link)).hasValue(link + " is a broken symbolic link");
    assertThat(DirectoryProblem.missing(file)).isEqualTo(file + " is a file, not a directory");
    assertThat(DirectoryProblem.missing(link)).isEqualTo("there is no directory " + link);
  }

  @Test
  void a_directory_or_a_free_path_is_accepted(@TempDir Path directory) throws IOException {
    var link = Files.createSymbolicLink(directory.resolve("link"), directory);
    assertThat(DirectoryProblem.of(directory)).isEmpty();
    assertThat(DirectoryProblem.of(directory.resolve("new/one"))).isEmpty();
    assertThat(DirectoryProblem.of(link.resolve("new"))).isEmpty();
    assertThat(DirectoryProblem.of(Path.of("new"))).isEmpty();
  }
}
