package io.concordkv.house;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The documents and the Makefile name only files, headings, tests and targets that exist. Maven
/// runs a test pattern that matches nothing without an error, so only this test notices a renamed
/// class.
class DocumentsTest {
  private static final Path ROOT = ProjectLayout.checkout();
  private static final Pattern LINK = Pattern.compile("(?:]\\(|<img src=\")(?!http)([^)\"]+)");
  private static final Pattern CODE = Pattern.compile("(?s)```\\w*\n(.*?)```");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
  private static final Pattern PAGE = Pattern.compile("\\b(docs/[\\w/-]+\\.md(?:#[\\w-]+)?)");
  private static final Pattern SOURCE =
      Pattern.compile("[^.]+|.*\\.(java|proto|tsx?|py|go|[ch]pp|sh|ya?ml|json|env|service|md|1)");
  private static final Set<String> GENERATED =
      Set.of("target", "node_modules", "build", "dist", "data");
  private static final Pattern TARGET = Pattern.compile("(?m)(?:^|`)make ([a-z][a-z-]*)");
  private static final Pattern TESTS = Pattern.compile("(?:-Dtest|CLASS)='?([\\w*,#]+)");
  private static final Pattern TEST_METHOD = Pattern.compile("`(\\w+#\\w+)`");

  @Test
  void links_lead_to_files_and_headings() {
    var broken = new ArrayList<String>();
    documents()
        .forEach((file, text) ->
            links(text)
                .filter(link -> !exists(ROOT.resolve(file), link))
                .forEach(link -> broken.add(file + ": " + link)));
    assertThat(broken).isEmpty();
  }

  @Test
  void a_missing_heading_is_noticed(@TempDir Path directory) throws IOException {
    var page =
        Files.writeString(
            directory.resolve("a.md"), "# Flags of `restore`, too?\n```sh\n# comment\n```\n");
    assertThat(exists(page, "#flags-of-restore-too")).isTrue();
    assertThat(exists(page, "a.md#flags-of-restore-too")).isTrue();
    assertThat(exists(page, "a.md#flags")).isFalse();
    assertThat(exists(page, "#comment")).isFalse();
    assertThat(exists(page, "b.md")).isFalse();
  }

  @Test
  void messages_alerts_and_packages_name_pages_that_exist() {
    var named = new TreeMap<String, Path>();
    for (var file : sources()) {
      matches(PAGE, read(file)).forEach(page -> named.put(page, ROOT.relativize(file)));
    }
    assertThat(named).hasSizeGreaterThan(20);
    named.keySet().removeIf(page -> exists(ROOT.resolve("README.md"), page));
    assertThat(named).isEmpty();
  }

  @Test
  void the_tables_of_contents_have_each_page() {
    var listed =
        Stream.of(Path.of("docs/README.md"), Path.of("docs/internals/README.md"))
            .flatMap(book -> links(read(ROOT.resolve(book))).map(book::resolveSibling))
            .map(Path::normalize)
            .toList();
    assertThat(documents().keySet())
        .filteredOn(page -> page.startsWith("docs") && !page.endsWith("README.md"))
        .filteredOn(page -> listed.stream().noneMatch(page::startsWith))
        .isEmpty();
  }

  @Test
  void the_pages_that_released_programs_name_still_exist() {
    var named =
        """
        benchmarks.md develop/embedded.md operate/datacenters.md operate/kubernetes.md#events
        operate/members.md operate/proxies.md
        operate/recovery.md#lost-member operate/recovery.md#lost-quorum operate/recovery.md#lost-site
        operate/recovery.md#lost-writes operate/security.md operate/servers.md operate/shadow.md
        operate/sizing.md operate/standby.md reference/command-line.md reference/compatibility.md
        reference/diagnostics.md reference/limits.md reference/settings.md shop.md
        """;

    assertThat(named.strip().split("\\s", -1))
        .allMatch(link -> exists(ROOT.resolve("docs/README.md"), link));
  }

  @Test
  void the_main_guides_have_at_most_1200_words() {
    var guides =
        "operate/backups operate/shadow operate/members operate/standby operate/security develop/clients";
    for (var guide : guides.split(" ", -1)) {
      var words = read(ROOT.resolve("docs/" + guide + ".md")).split("\\s+", -1);
      assertThat(words.length).as(guide).isLessThanOrEqualTo(1200);
    }
  }

  @Test
  void both_readmes_have_the_same_commands_and_links() {
    var english = read(ROOT.resolve("README.md"));
    var chinese = read(ROOT.resolve("README.zh-CN.md"));
    assertThat(commands(english)).contains("make cluster").isEqualTo(commands(chinese));
    assertThat(links(chinese.replace("(README.md)", "(README.zh-CN.md)")))
        .containsExactlyElementsOf(links(english).toList());
  }

  @Test
  void make_targets_exist() throws IOException {
    var targets =
        matches(Pattern.compile("(?m)^([a-z][a-z0-9-]*):"), ProjectLayout.makefiles())
            .collect(Collectors.toSet());
    var missing = new ArrayList<String>();
    documents()
        .forEach((file, text) ->
            matches(TARGET, text)
                .filter(target -> !targets.contains(target))
                .forEach(target -> missing.add(file + ": make " + target)));
    assertThat(targets).contains("test");
    assertThat(missing).isEmpty();
  }

  @Test
  void commands_name_tests_that_exist() throws IOException {
    var classes = testClasses();
    var texts = new TreeMap<>(documents());
    texts.put(Path.of("Makefile"), ProjectLayout.makefiles());
    var missing = new ArrayList<String>();
    texts.forEach((file, text) ->
        matches(TESTS, text)
            .flatMap(names -> Stream.of(names.split(",")))
            .map(name -> name.replaceAll("#.*", ""))
            .filter(name -> !name.isEmpty())
            .filter(name -> classes.stream().noneMatch(glob(name).asMatchPredicate()))
            .forEach(name -> missing.add(file + ": " + name)));
    assertThat(missing).isEmpty();
  }

  @Test
  void each_claim_of_the_threat_model_names_tests_that_exist() {
    var claims =
        read(ROOT.resolve("SECURITY.md"))
            .lines()
            .dropWhile(line -> !line.startsWith("| attacker"))
            .skip(2)
            .takeWhile(line -> line.startsWith("|"))
            .toList();
    assertThat(claims).isNotEmpty().allMatch(claim -> TEST_METHOD.matcher(claim).find());
    var files = sources();
    assertThat(matches(TEST_METHOD, String.join("\n", claims)))
        .allMatch(test -> {
          var parts = test.split("#", 2);
          return files.stream()
              .filter(file -> file.endsWith(parts[0] + ".java"))
              .anyMatch(file -> read(file).contains("void " + parts[1] + "("));
        });
  }

  /// Returns the lines of all blocks of code, without their comments.
  private static List<String> commands(String text) {
    return matches(CODE, text)
        .flatMap(String::lines)
        .map(line -> line.replaceAll(" +#.*", ""))
        .toList();
  }

  private static Stream<String> links(String text) {
    return matches(LINK, CODE.matcher(text).replaceAll(""));
  }

  /// Whether a link on `page` leads to a file, and its anchor to a heading there.
  private static boolean exists(Path page, String link) {
    var parts = link.split("#", 2);
    var target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
    return Files.exists(target)
        && (parts.length == 1
            || matches(HEADING, CODE.matcher(read(target)).replaceAll(""))
                .map(DocumentsTest::anchor)
                .anyMatch(parts[1]::equals));
  }

  /// Returns the anchor that GitHub gives a heading.
  private static String anchor(String heading) {
    return heading.toLowerCase(Locale.ROOT).replaceAll("(?U)[^\\w -]", "").replace(' ', '-');
  }

  private static Pattern glob(String name) {
    return Pattern.compile(name.replace("*", ".*"));
  }

  private static Stream<String> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().map((MatchResult found) -> found.group(1));
  }

  private static Set<String> testClasses() throws IOException {
    var names = new TreeSet<String>();
    for (var module : ProjectLayout.folders().toList()) {
      var folder = module.resolve("src/test/java");
      if (Files.isDirectory(folder)) {
        try (var files = Files.walk(folder)) {
          files
              .map(file -> file.getFileName().toString())
              .filter(name -> name.endsWith(".java"))
              .forEach(name -> names.add(name.substring(0, name.length() - ".java".length())));
        }
      }
    }
    return names;
  }

  /// Returns the text of each page by its path in the checkout. The README of the archive is left
  /// out: its links start at the top of the archive, where `DistributionIT` checks them.
  private static Map<Path, String> documents() {
    var texts = new TreeMap<Path, String>();
    sources().stream()
        .filter(file -> file.toString().endsWith(".md") && !file.endsWith("packaging/README.md"))
        .forEach(file -> texts.put(ROOT.relativize(file), read(file)));
    assertThat(texts).isNotEmpty();
    return texts;
  }

  /// Returns the text files of the checkout, without hidden and generated folders.
  private static List<Path> sources() {
    var found = new ArrayList<Path>();
    var folders = new ArrayDeque<>(List.of(ROOT));
    while (!folders.isEmpty()) {
      try (var entries = Files.list(folders.remove())) {
        for (var entry : entries.toList()) {
          var name = entry.getFileName().toString();
          if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
            boolean generated =
                GENERATED.contains(name) && !ROOT.relativize(entry).toString().contains("src/");
            if (!generated && !name.startsWith(".")) {
              folders.add(entry);
            }
          } else if (Files.isRegularFile(entry) && SOURCE.matcher(name).matches()) {
            found.add(entry);
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return found;
  }

  private static String read(Path file) {
    try {
      // Unlike readString, this accepts a file that is not text.
      return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
