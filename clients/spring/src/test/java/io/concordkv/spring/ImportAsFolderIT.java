package io.concordkv.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.junit.ConcordTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.context.config.ConfigDataException;
import org.springframework.boot.context.config.ConfigDataNotFoundException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.EnumerablePropertySource;

/// Loads the same documents from a folder and from a prefix, and expects the same properties in the
/// same order. `boot-features.txt` has the cases, and describes their format.
@ConcordTest
@Timeout(180)
class ImportAsFolderIT {
  record Feature(String name, String text) {
    @Override
    public String toString() {
      return name;
    }
  }

  static Stream<Feature> features() {
    try (var file = ImportAsFolderIT.class.getResourceAsStream("/boot-features.txt")) {
      return Stream.of(new String(file.readAllBytes(), UTF_8).split("(?m)^=== "))
          .skip(1)
          .map(text -> text.split("\n", 2))
          .map(parts -> new Feature(parts[0], parts[1]));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @ParameterizedTest
  @MethodSource("features")
  void a_prefix_gives_the_result_of_a_folder(
      Feature feature, ClientOptions options, ConcordClient client, @TempDir Path directory)
      throws IOException {
    var parts = feature.text().split("(?m)^>>> ");
    var prefix = directory.getFileName() + "/";
    var local = "file:" + directory + "/local/";
    var folder = "file:" + directory + "/";
    var keys = "concord:" + prefix;
    for (var document : List.of(parts).subList(1, parts.length)) {
      var name = document.lines().findFirst().orElseThrow();
      var text = document.substring(name.length() + 1).replace("LOCAL/", local);
      Files.createDirectories(directory.resolve(name).getParent());
      Files.writeString(directory.resolve(name), text.replace("ROOT/", folder));
      client.kv().put(prefix + name, text.replace("ROOT/", keys));
    }
    var runs = parts[0].strip().replace("LOCAL/", local).lines().toList();
    for (var run : runs) {
      var sides = run.split(" -> ");
      var expected = load(options, sides[0].replace("ROOT/", folder));
      assertThat(expected.getFirst()).as("Boot's result of " + run).isEqualTo(sides[1]);
      assertThat(load(options, sides[0].replace("ROOT/", keys))).as(run).isEqualTo(expected);
    }
  }

  /// Returns the value of `x` or the kind of failure, then the profiles, then each property of each
  /// document by precedence.
  private static List<String> load(ClientOptions options, String arguments) {
    try {
      var environment = TestApplication.configure(options, arguments.split(" "));
      var result = new ArrayList<String>();
      var value = Binder.get(environment).bind("x", String[].class);
      result.add(value.map(elements -> String.join(" ", elements)).orElse("unset"));
      result.add(List.of(environment.getActiveProfiles()).toString());
      for (var source : environment.getPropertySources()) {
        if (source.getName().matches("(Config |concord:).*")
            && source instanceof EnumerablePropertySource<?> document) {
          Stream.of(document.getPropertyNames())
              .filter(name -> !name.startsWith("spring.config.import"))
              .forEach(name -> result.add(name + "=" + document.getProperty(name)));
        }
      }
      return result;
    } catch (ConfigDataNotFoundException e) {
      return List.of("missing");
    } catch (ConfigDataException e) {
      return List.of("invalid");
    }
  }
}
