package io.concordkv.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.client.ConcordClient;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.junit.ConcordTest;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.spring.ConcordProperties;
import io.concordkv.storage.engine.Engine;
import io.concordkv.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// `api.txt` has the signatures of the supported API, so that each change of it shows in a diff.
/// `-Dgolden=write` updates the file.
class ReleasedApiTest {
  private static final Path FILE = Path.of("src", "test", "resources", "released", "api.txt");

  /// The public types below the top package of each library.
  private static final PublicApi TYPES =
      PublicApi.below(
          List.of(
              Bytes.class,
              ConcordClient.class,
              ConcordDb.class,
              ConcordProperties.class,
              ConcordTest.class,
              Engine.class,
              PluginSettings.class,
              TlsSettings.class));

  /// A type of the project, except for the generated messages.
  private static final Pattern OWN_TYPE =
      Pattern.compile("io\\.concordkv\\.(?!proto\\.)[\\w.$]*\\w");

  @Test
  void the_supported_api_has_the_recorded_signatures() throws IOException {
    var current = lines(supported());
    if (System.getProperty("golden", "check").equals("write")) {
      Files.write(FILE, current);
    }
    assertThat(FILE)
        .as(
            "record a change with -Dgolden=write. A removal needs its upgrade step in the changelog")
        .hasContent(String.join("\n", current));
  }

  @Test
  void each_public_type_of_the_client_is_supported_or_below_internal() throws IOException {
    var supported = supported();
    assertThat(TYPES.signatures().keySet())
        .filteredOn(type -> type.startsWith("io.concordkv.client."))
        .allMatch(type ->
            supported.containsKey(type) != type.startsWith("io.concordkv.client.internal."));
  }

  @Test
  void no_internal_type_is_recorded() throws IOException {
    var recorded = supported();
    assertThat(recorded)
        .containsKeys(
            "io.concordkv.client.ClientException$Rejected", "io.concordkv.client.kv.KeyScan")
        .doesNotContainKeys(
            "io.concordkv.client.internal.watch.WatchBuffer",
            "io.concordkv.client.internal.transaction.TransactionRoute");
    assertThat(recorded.values().stream().flatMap(Set::stream))
        .anyMatch(line -> line.contains("io.concordkv.proto."))
        .noneMatch(line -> line.contains("io.concordkv.client.internal."));
  }

  /// Returns the signatures that name only supported types. Others are usable only in the project.
  private static SortedMap<String, Set<String>> supported() throws IOException {
    var api = ApiModule.all();
    Predicate<String> internal =
        text ->
            OWN_TYPE
                .matcher(text)
                .results()
                .anyMatch(type -> api.stream().noneMatch(each -> each.contains(type.group())));
    var all = TYPES.signatures();
    all.keySet().removeIf(internal);
    all.values().forEach(lines -> lines.removeIf(internal));
    return all;
  }

  private static List<String> lines(SortedMap<String, Set<String>> all) {
    var lines = new ArrayList<String>();
    all.forEach((type, members) -> {
      lines.add(type);
      members.forEach(member -> lines.add("  " + member));
    });
    return lines;
  }
}
