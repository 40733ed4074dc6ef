package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Restores from a time without authentication into a cluster that has it now.
final class RestoredAccessIT {
  private static final String ROOT = "--user=root:r ";

  @TempDir Path directory;

  @Test
  void a_restore_keeps_the_present_protection_and_says_so() {
    var repository = directory.resolve("backups");
    try (var member = new SingleMember(directory.resolve("data"))) {
      List.of(
              "keyspace create team",
              "keyspace create plain",
              "keyspace create wide --shards=2",
              "put k saved",
              "--keyspace=team put k saved",
              "--keyspace=wide put a/1 saved",
              "user add left:l",
              "user add ann:old",
              "role add shop",
              "user grant-role ann shop",
              "--keyspace=wide role grant-permission shop --prefix read a/",
              "backup save --yes " + repository,
              "keyspace drop wide",
              "user delete left",
              "user add root:r")
          .forEach(member::ok);
      member.client.auth().changePassword("ann", "new");
      member.ok("auth enable");
      member.ok(ROOT + "keyspace alter team --root-password=t");
      UnaryOperator<String> restore =
          options -> member.ok(ROOT + "backup restore " + options, repository);

      assertThat(restore.apply("--keyspace=team --as=team-old")).contains("Kept the current users");
      assertThat(restore.apply("--keyspace=team --replace")).contains("Kept the current users");
      assertThat(restore.apply("--keyspace=default --replace")).contains("Kept the current users");
      assertThat(restore.apply("--keyspace=plain --as=plain-old -w json"))
          .contains("only the cluster's root may use plain-old");
      assertThat(restore.apply("--keyspace=wide"))
          .contains("concord --keyspace=wide role grant-permission shop read a/ a0");
      for (var keyspace : List.of("default", "team", "team-old", "plain-old", "wide")) {
        assertThat(member.refused("get k --keyspace", keyspace))
            .containsAnyOf("user name is empty", "closed");
      }
      assertThat(member.ok("--keyspace=team-old --user=root:t get k")).endsWith("saved");
      assertThat(member.ok(ROOT + "user list")).isEqualTo("ann\nroot");
      assertThat(member.refused("--user=ann:old get k"))
          .contains("authentication failed")
          .doesNotContain("its own users");
      assertThat(member.refused("--keyspace=wide --user=ann:new get a/1"))
          .contains("permission denied");
      assertThat(
              member.refused(
                  ROOT + "backup restore --keyspace=default --as=team --replace", repository))
          .contains("--users=target");

      assertThat(restore.apply("--keyspace=wide --replace --users=saved")).contains("Granted");
      assertThat(member.ok("--keyspace=wide --user=ann:new get a/1")).endsWith("saved");
      assertThat(restore.apply("--keyspace=default --replace --users=Saved"))
          .contains("authentication is off");
      assertThat(member.ok("user list")).isEqualTo("ann\nleft");
    }
  }
}
