package io.concordkv.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.client.ConcordClient;
import io.concordkv.embedded.Backups;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.PreparedTable;
import io.concordkv.embedded.Salvage;
import io.concordkv.embedded.Verification;
import io.concordkv.embedded.map.StoredMap;
import io.concordkv.junit.ConcordTest;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.spring.ConcordProperties;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.lsm.TableBuilder;
import io.concordkv.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Programs that were compiled against a released version must still work: every signature in
/// `api.txt` must exist. New signatures are always permitted.
///
/// The API consists of all public types of `base`, `plugin` and `storage.engine`, of those of
/// [#WHOLE] with their subpackages, and of the reachable types of `embedded`: [#ENTRY_POINTS] and
/// exceptions. Types in their signatures belong to it, too, such as those of `base.env`, which
/// engines receive, and `TableBuilder`.
///
/// With `-Dgolden=write`, `make release` adds the new signatures to the file, unless there is a
/// break. It never removes one.
class ReleasedApiTest {
  private static final Path FILE = Path.of("src", "test", "resources", "released", "api.txt");

  private static final Set<Class<?>> ENTRY_POINTS =
      Set.of(
          ConcordDb.class,
          Backups.class,
          PreparedTable.class,
          Salvage.class,
          StoredMap.class,
          Verification.class);

  /// A type in the top package of each library for clients.
  private static final List<Class<?>> WHOLE =
      List.of(ConcordClient.class, TlsSettings.class, ConcordTest.class, ConcordProperties.class);

  private static final PublicApi TYPES =
      PublicApi.besides(
          List.of(
              Bytes.class,
              Env.class,
              PluginSettings.class,
              ConcordDb.class,
              StoredMap.class,
              Engine.class,
              TableBuilder.class),
          WHOLE);

  /// Signatures with these types are usable only inside the project.
  private static final Pattern INTERNAL =
      Pattern.compile("io\\.concordkv\\.embedded\\.(?!map\\.)[a-z]");

  @Test
  void every_released_signature_still_exists() throws IOException {
    var released = read(Files.readAllLines(FILE));
    assertThat(released).isNotEmpty();
    assertThat(breaks(released, TYPES.signatures()))
        .as("programs use these names: keep them, beside better ones if need be")
        .isEmpty();
    if (System.getProperty("golden", "check").equals("write")) {
      var all = new TreeMap<String, Set<String>>(released);
      reachable()
          .forEach((type, lines) -> all.computeIfAbsent(type, _ -> new TreeSet<>()).addAll(lines));
      Files.write(FILE, write(all));
    }
  }

  /// A record pattern names all components.
  @Test
  void a_further_record_component_is_a_break() {
    assertThat(
            breaks(
                Map.of("Size", Set.of("record")),
                Map.of("Size", Set.of("record", "component 0 int width"))))
        .containsExactly(
            "Size: component 0 int width is new, and existing record patterns lack it");
  }

  @Test
  void a_break_is_noticed() {
    var released = Map.of("Door", Set.of("interface", "abstract void open(int)", "void shut()"));

    assertThat(breaks(released, Map.of())).containsExactly("Door");
    assertThat(
            breaks(
                released,
                Map.of("Door", Set.of("interface", "abstract void open(long)", "void shut()"))))
        .containsExactlyInAnyOrder(
            "Door: abstract void open(int)",
            "Door: abstract void open(long) is new, and existing subclasses lack it");
    assertThat(
            breaks(released, Map.of("Door", Set.of("interface", "void open(int)", "void shut()"))))
        .isEmpty();
  }

  private static SortedMap<String, Set<String>> reachable() {
    var packages =
        Set.of(
            Bytes.class.getPackage(), PluginSettings.class.getPackage(), Engine.class.getPackage());
    var api =
        TYPES.reachableFrom(type ->
            packages.contains(type.getPackage())
                || WHOLE.stream()
                    .anyMatch(top -> type.getName().startsWith(top.getPackageName() + "."))
                || ENTRY_POINTS.contains(type)
                || Throwable.class.isAssignableFrom(type));
    var all = api.signatures();
    all.values().forEach(lines -> lines.removeIf(line -> INTERNAL.matcher(line).find()));
    return all;
  }

  /// Returns the signatures of `released` that are missing in `now`, and incompatible additions.
  private static List<String> breaks(
      Map<String, Set<String>> released, Map<String, Set<String>> now) {
    var found = new ArrayList<String>();
    released.forEach((type, lines) -> {
      var present = now.get(type);
      if (present == null) {
        found.add(type);
        return;
      }
      lines.stream()
          .filter(line -> !exists(line, present))
          .forEach(line -> found.add(type + ": " + line));
      present.stream()
          .filter(line -> line.startsWith("abstract ") && line.endsWith(")"))
          .filter(line -> !lines.contains(line))
          .forEach(
              line -> found.add(type + ": " + line + " is new, and existing subclasses lack it"));
      present.stream()
          .filter(line -> line.startsWith("component ") && !lines.contains(line))
          .forEach(line ->
              found.add(type + ": " + line + " is new, and existing record patterns lack it"));
    });
    return found;
  }

  /// Whether a signature exists, or a less restrictive one without `abstract` or `final`.
  private static boolean exists(String line, Set<String> present) {
    return present.contains(line)
        || present.contains(line.replace("abstract ", ""))
        || present.contains(line.replace("final ", ""));
  }

  private static SortedMap<String, Set<String>> read(List<String> lines) {
    var all = new TreeMap<String, Set<String>>();
    for (var line : lines) {
      if (line.startsWith("  ")) {
        all.lastEntry().getValue().add(line.strip());
      } else if (!line.isEmpty()) {
        all.put(line, new TreeSet<>());
      }
    }
    return all;
  }

  private static List<String> write(SortedMap<String, Set<String>> all) {
    var lines = new ArrayList<String>();
    all.forEach((type, members) -> {
      lines.add(type);
      members.forEach(member -> lines.add("  " + member));
    });
    return lines;
  }
}
