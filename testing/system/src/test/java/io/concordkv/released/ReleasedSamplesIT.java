package io.concordkv.released;

import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/// Opens the data sample of every release, and a new one of this build. With
/// `-Dconcord.release=VERSION`, as in `make release`, it stores the new one after its check.
final class ReleasedSamplesIT {
  @TempDir Path directory;

  @TestFactory
  Stream<DynamicTest> the_sample_of_each_release_is_complete() throws IOException {
    try (var files = Files.list(ReleasedData.FOLDER)) {
      var names =
          files
              .map(file -> file.getFileName().toString())
              .filter(name -> name.startsWith("release-"))
              .sorted()
              .toList();
      return names.stream()
          .map(name -> dynamicTest(name, () -> check(ReleasedData.FOLDER.resolve(name))));
    }
  }

  @Test
  void a_sample_of_this_build_is_complete() throws IOException {
    var written = Files.createDirectory(directory.resolve("written"));
    new ServerSample(written).write();
    new EmbeddedSample(written).write();
    var archive = directory.resolve("sample");
    ReleasedData.pack(written, archive);

    check(archive);

    var release = System.getProperty("concord.release");
    if (release != null) {
      // This fails if the release already has a sample.
      Files.copy(archive, ReleasedData.FOLDER.resolve("release-" + release + ".zip.base64"));
    }
  }

  private void check(Path archive) throws IOException {
    var unpacked = Files.createTempDirectory(directory, "unpacked");
    ReleasedData.unpack(archive, unpacked);
    new ServerSample(unpacked).check();
    new EmbeddedSample(unpacked).check();
  }
}
