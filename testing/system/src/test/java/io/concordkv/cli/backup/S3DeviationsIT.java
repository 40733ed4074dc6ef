package io.concordkv.cli.backup;

import static io.concordkv.cli.backup.FakeS3Server.Deviation.DELAYED_LISTINGS;
import static io.concordkv.cli.backup.FakeS3Server.Deviation.EMPTY_PAGES;
import static io.concordkv.cli.backup.FakeS3Server.Deviation.IGNORES_MARKER;
import static io.concordkv.cli.backup.FakeS3Server.Deviation.IGNORES_START_AFTER;
import static io.concordkv.cli.backup.FakeS3Server.Deviation.NEVER_TRUNCATED;
import static io.concordkv.cli.backup.FakeS3Server.Deviation.NOT_FOUND_ON_DELETE;
import static io.concordkv.cli.backup.FakeS3Server.Deviation.NO_TOKENS;
import static io.concordkv.cli.backup.FakeS3Server.Deviation.VERSIONING;
import static io.concordkv.cli.backup.FakeS3Server.Deviation.VIRTUAL_HOSTS_ONLY;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.testkit.ForwardProxy;
import io.concordkv.testkit.Repetitions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Save, schedule, prune, verify and restore under each known deviation of S3 servers. Each gives
/// the right result, or an error with the true cause. The keyspace is sharded, and the repository
/// is encrypted.
final class S3DeviationsIT {
  private static final String VIRTUAL_URL =
      "s3://bucket/prod?endpoint=http://s3.test&addressing=virtual";
  private static final Duration THROTTLING =
      Repetitions.of(Duration.ofSeconds(4), Duration.ofMinutes(1));

  private static FakeS3Server s3;
  private static ForwardProxy proxy;
  private static ScheduledMember member;
  private static String url;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    s3 = new FakeS3Server();
    url = s3.url("prod");
    // The proxy gives the virtual hosts an address.
    proxy = new ForwardProxy(s3.port());
    var keys =
        Files.writeString(
            directory.resolve("keys"),
            ServerUnderTest.run("encryption", "new-key", "first").succeeded());
    member =
        new ScheduledMember(
            directory,
            Map.of("path", url, "virtual", VIRTUAL_URL),
            Map.of(
                "HTTP_PROXY",
                proxy.address(),
                "NO_PROXY",
                "none.test",
                "CONCORD_BACKUP_KEY_FILE",
                keys.toString()));
    member.useShards();
  }

  @AfterAll
  static void stop() throws IOException {
    try (var _ = s3;
        var _ = proxy) {
      member.close();
    }
  }

  @AfterEach
  void reset() {
    s3.behave(1000).clear();
  }

  private static void schedule(String target, int uploads) {
    member.ok("backup schedule --upload-every=100ms --adopt --yes", target);
    for (int i = 0; i < uploads; i++) {
      member.writeKey();
      member.ok("backup status --wait=3m");
    }
  }

  private static String save(String repository) {
    member.writeKey();
    return member.ok("backup save --adopt --yes", repository).split(" ", -1)[2];
  }

  /// Returns the warnings of the pruning.
  private static String checkAllCommands(String target, String repository, Runnable beforeEach) {
    beforeEach.run();
    var saved = save(repository);
    beforeEach.run();
    try {
      schedule(target, 3);
    } finally {
      member.ok("backup unschedule", target);
    }
    beforeEach.run();
    var pruned = member.run("backup prune --keep=0", repository);
    assertThat(pruned.succeeded()).contains("Deleted 1 backup: " + saved);
    assertThat(s3.keys()).noneMatch(key -> key.contains(saved));
    beforeEach.run();
    assertThat(member.ok("backup verify", repository)).contains("is intact");
    beforeEach.run();
    member.requireRestorable(repository);
    return pruned.err();
  }

  static Stream<List<FakeS3Server.Deviation>> deviations() {
    return Stream.of(
        List.of(NO_TOKENS),
        List.of(NO_TOKENS, IGNORES_START_AFTER),
        List.of(EMPTY_PAGES),
        List.of(DELAYED_LISTINGS),
        List.of(NOT_FOUND_ON_DELETE));
  }

  @ParameterizedTest
  @MethodSource("deviations")
  void all_commands_work_with(List<FakeS3Server.Deviation> deviations) {
    s3.behave(4, deviations.toArray(FakeS3Server.Deviation[]::new));
    assertThat(checkAllCommands("path", url, () -> {})).isEmpty();
  }

  @Test
  @Tag("scaled")
  void all_commands_outlast_throttling() {
    assertThat(checkAllCommands("path", url, () -> s3.throttle(THROTTLING)))
        .contains("503 SlowDown (\"Please reduce your request rate.\"). Retrying");
  }

  @Test
  @Tag("long")
  void the_status_of_a_schedule_quotes_a_server_that_keeps_throttling() {
    try {
      schedule("path", 1);
      s3.throttle(Duration.ofMinutes(2));
      Eventually.holds(
          "the schedule fails",
          TestCluster.READY,
          () -> {
            var status = member.run("backup status");
            return status.exit() == 1 && status.out().contains("reduce your request rate");
          });
      s3.behave(1000);
      member.ok("backup status --wait=3m");
    } finally {
      member.ok("backup unschedule path");
    }
  }

  @Test
  void pruning_says_that_a_versioned_bucket_needs_a_lifecycle_rule() {
    s3.behave(1000, VERSIONING);
    assertThat(checkAllCommands("path", url, () -> {})).containsOnlyOnce("lifecycle rule");
  }

  @Test
  void virtual_hosts_work_with_the_option_that_the_errors_name() {
    s3.behave(1000, VIRTUAL_HOSTS_ONLY);
    assertThat(member.refused("backup save --yes", url))
        .contains("403 SecondLevelDomainForbidden", "third level domain", "addressing=virtual");
    assertThat(member.refused("backup save --yes", "s3://v/x?endpoint=http://bucket.s3.test"))
        .contains("must not contain the bucket", "addressing=virtual", "the proxy");
    checkAllCommands("virtual", VIRTUAL_URL, () -> {});
  }

  @Test
  void a_listing_that_cannot_be_completed_fails_each_check() {
    try {
      schedule("path", 3);
      s3.behave(4, NO_TOKENS, IGNORES_START_AFTER, IGNORES_MARKER);
      requireFailures("truncates its listing after 4 objects");
    } finally {
      member.ok("backup unschedule path");
    }
  }

  @Test
  void a_listing_that_ends_early_without_a_sign_fails_each_check() {
    try {
      schedule("path", 3);
      s3.behave(4, NEVER_TRUNCATED);
      requireFailures("lacks its end: the listing of the target is cut or delayed, and lacks ");
    } finally {
      member.ok("backup unschedule path");
    }
    var advice = member.refused("backup restore --keyspace=default --as=x", url);
    member.requireRestorable(
        url, advice.replaceFirst("(?s).* with (--\\S+) up to ", "$1 ").strip());
  }

  private static void requireFailures(String cause) {
    Eventually.holds(
        "the schedule fails",
        TestCluster.READY,
        () -> {
          var status = member.run("backup status");
          return status.exit() == 1 && status.out().contains(cause);
        });
    for (var command : List.of("list", "verify --replay", "restore --keyspace=default --as=x")) {
      assertThat(member.refused("backup " + command, url)).as(command).contains(cause);
    }
  }

  @Test
  void an_archived_backup_is_named_and_does_not_block_a_later_one() {
    var old = save(url);
    save(url);
    s3.refuse(
        request -> request.startsWith("GET ") && request.contains(old),
        403,
        "InvalidObjectState",
        "The operation is not valid for the storage class");
    for (var command :
        List.of("verify", "prune --keep=0", "restore --keyspace=default --as=x --backup=" + old)) {
      assertThat(member.refused("backup " + command, url))
          .as(command)
          .contains("InvalidObjectState", "valid for the storage class", old, "archive class");
    }
    member.requireRestorable(url);
    save(url);
    try {
      member.ok("backup schedule path --adopt");
      Eventually.until(
          () -> member.run("backup status").out(),
          status -> status.contains("archive class") && status.contains("newest backup"));
    } finally {
      member.ok("backup unschedule path");
    }
  }
}
