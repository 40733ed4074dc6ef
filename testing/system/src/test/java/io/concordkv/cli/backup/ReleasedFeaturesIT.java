package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.programs.Ran;
import io.concordkv.released.ReleasedData;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A released node with splits, value files, an index, a validator and series, and its backup.
final class ReleasedFeaturesIT {
  private static final String PLUGINS =
      "--plugin-dir="
          + Path.of(System.getProperty("concord.root", "../.."), "plugins/target/shipped");

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "features-4.zip.base64", "features.zip.base64", "features-6.zip.base64",
            "features-7.zip.base64", "features-8.zip.base64",
        "features-9.zip.base64", "features-10.zip.base64", "features-11.zip.base64",
            "features-12.zip.base64", "features-13.zip.base64"
      })
  void the_node_its_backup_and_a_further_backup_give_the_released_answers(String sample)
      throws IOException {
    ReleasedData.unpack(sample, directory);
    var expected = Files.readAllLines(directory.resolve("expected.txt"));
    var repository = directory.resolve("repository");
    try (var fresh = new SingleMember(directory.resolve("new"), PLUGINS)) {
      fresh.ok("backup restore", repository);
      assertThat(answers(fresh)).isEqualTo(expected);
    }
    try (var node = releasedNode(true)) {
      Eventually.until(() -> node.ok("upgrade status"), status -> status.contains("No rollback"));
      assertThat(answers(node)).isEqualTo(expected);
      node.ok("--keyspace=shops put later x");
      node.ok("series create new --shards=2 --pack-after=1s");
      node.ok("series append new cold 1 --time=2026-01-01");
      node.ok("series append new cold 2 --time=2026-01-02");
      Eventually.holds(
          "packing",
          SingleMember.PATIENCE,
          () -> node.ok("--keyspace=new get b/ --prefix --keys-only").isBlank());
      node.ok("series alter new --pack-after=1d");
      node.ok("series append new cold 9 --time=2026-01-02");
      node.ok("series append new cold 3 --time=2026-01-02");
      node.ok("series append packed cold 5");
      node.ok("backup save", repository);
      assertThat(node.ok("backup verify", repository)).contains("intact");
    }
    try (var fresh = new SingleMember(directory.resolve("newer"), PLUGINS)) {
      fresh.ok("backup restore", repository);
      assertThat(answers(fresh)).isEqualTo(expected);
      assertThat(fresh.value("shops", "later")).isEqualTo("x");
      fresh.ok("series append new cold 4 --time=2026-01-03");
      assertThat(fresh.ok("series range new cold").lines())
          .map(line -> line.substring(line.length() - 2))
          .containsExactly(" 1", " 3", " 4");
      assertThat(fresh.ok("series range packed cold")).contains("Z 5");
    }
  }

  @Test
  void the_node_holds_its_upgrade_until_the_finalization() throws IOException {
    ReleasedData.unpack("features-7.zip.base64", directory);
    try (var node = releasedNode(false)) {
      assertThat(answers(node)).isEqualTo(Files.readAllLines(directory.resolve("expected.txt")));
      assertThat(node.ok("upgrade status"))
          .contains(
              "A rollback to format 13 (since release 1.2.0) is possible",
              "Next: Run `concord upgrade finalize`");
      assertThat(node.ok("upgrade status -w json"))
          .contains("\"state\":\"ready\",\"format\":7", "\"holds\":true");
      assertThat(node.run("doctor").out()).contains("The upgrade is not finalized", "1.0.0");

      assertThat(node.ok("upgrade finalize")).contains("cannot be undone");

      assertThat(node.ok("upgrade finalize -w json")).contains("\"changed\":false");
      assertThat(node.ok("upgrade status -w json")).contains("\"rollback_possible\":false");
      assertThat(node.run("doctor").out()).doesNotContain("not finalized");
    }
  }

  private SingleMember releasedNode(boolean autoFinalize) {
    return new SingleMember(
        directory.resolve("n1"),
        PLUGINS,
        "--name=n1",
        "--initial-advertise-peer-urls=http://127.0.0.1:27131",
        "--auto-finalize-upgrades=" + autoFinalize);
  }

  private static List<String> answers(SingleMember member) {
    var lines =
        new ArrayList<>(
            List.of(
                checksum(member, "default", ""),
                checksum(member, "wide", ""),
                checksum(member, "shops", "large/")));
    var search = "--keyspace=shops index search shops bread --where=rating>=4 --keys-only";
    Eventually.holds(
        "the index is built", SingleMember.PATIENCE, () -> member.run(search).exit() == 0);
    lines.add(
        Pattern.compile("shop/\\d+")
            .matcher(member.ok(search))
            .results()
            .map(hit -> hit.group())
            .sorted()
            .collect(Collectors.joining(" ")));
    for (var keyspace : List.of("packed", "fresh")) {
      member.ok("series range --from=2020-01-01", keyspace, "heat").lines().forEach(lines::add);
    }
    var put = member.refused("--keyspace=shops put shop/99 {}");
    lines.add(put.contains("about") ? "refused" : put);
    return lines;
  }

  private static String checksum(SingleMember member, String keyspace, String prefix) {
    var pairs = member.run("get --prefix --keyspace", keyspace, prefix).succeeded();
    return Ran.program(Map.of(), pairs, List.of("cksum")).succeeded().strip();
  }
}
