package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A restore gives no data to a keyspace that only has the name of the saved one.
final class ReusedNamesIT {
  private static final String ROOT = "--user=root:r ";

  @TempDir Path directory;

  private SingleMember cluster(String name, String... commands) {
    return withUsers(new SingleMember(directory.resolve(name)), commands);
  }

  private static SingleMember withUsers(SingleMember member, String... commands) {
    member.ok("user add root:r");
    member.ok("auth enable");
    Stream.of(commands).forEach(each -> member.ok(each.contains("--user=") ? each : ROOT + each));
    return member;
  }

  private String restore(String options) {
    return ROOT + "backup restore " + directory.resolve("backups") + " " + options;
  }

  private String save() {
    return "backup save --yes " + directory.resolve("backups");
  }

  @Test
  void the_next_owner_of_a_name_gets_no_data_of_the_previous_one() {
    try (var member =
        cluster(
            "data",
            "keyspace create team --root-password=a",
            "--keyspace=team --user=root:a put k secret",
            "--keyspace=team --user=root:a user add left:l",
            save(),
            "--keyspace=team --user=root:a user delete left")) {
      // The successor of a replaced keyspace has the same owner.
      for (var options : new String[] {"--replace", "--replace", "--as=copy"}) {
        var ran = member.run(restore("--keyspace=team " + options));
        assertThat(ran.succeeded()).contains("Kept the current users");
        assertThat(ran.err()).containsSubsequence("the current users of team: root\n", "Restoring");
      }
      member.ok(ROOT + "keyspace drop team");
      assertThat(member.run(restore("--keyspace=team --dry-run")).err())
          .contains("Access to team: the saved users: left, root");

      member.ok(ROOT + "keyspace create team --root-password=b");
      for (var options : new String[] {"--as=archive", "--replace", "--replace --dry-run"}) {
        assertThat(member.refused(restore("--keyspace=team " + options)))
            .contains("may have another owner")
            .doesNotContain("Restoring");
      }
      member.ok(restore("--keyspace=team --as=archive --users=saved"));
      assertThat(member.ok("--keyspace=archive --user=root:a get k")).endsWith("secret");
      assertThat(member.refused("--keyspace=archive --user=root:b get k"))
          .contains("authentication failed");
      member.ok(restore("--keyspace=team --replace --users=target"));
      assertThat(member.ok("--keyspace=team --user=root:b get k")).endsWith("secret");
    }
  }

  @Test
  void an_equal_name_and_number_in_another_cluster_prove_nothing() {
    try (var first = cluster("first", "keyspace create team --root-password=a", save());
        var second = cluster("second", "keyspace create team --root-password=b")) {
      assertThat(second.refused(restore("--keyspace=team --as=copy"))).contains("another owner");
      assertThat(second.refused(restore("--keyspace=default --as=copy"))).contains("another owner");

      first.ok(ROOT + "keyspace alter team --root-password=new");
      first.ok(restore("--keyspace=team --as=copy"));
      first.ok("--keyspace=copy --user=root:new get k");
    }
  }

  @Test
  void a_keyspace_with_only_the_saved_certificate_users_has_the_same_owner() {
    var team = "--keyspace=team ";
    try (var member = new SingleMember(directory.resolve("data"))) {
      member.ok("keyspace create team");
      member.ok(team + "user add root --no-password");
      member.ok(team + "auth enable");
      withUsers(member, save());
      // The first replacement changes the id.
      for (var options : new String[] {"--replace", "--replace", "--as=copy"}) {
        assertThat(member.ok(restore(team + options))).contains("Kept the current users");
      }

      Stream.of(
              "keyspace drop team",
              "keyspace create team",
              team + "user add root --no-password",
              team + "user add bob --no-password",
              team + "auth enable")
          .forEach(each -> member.ok(ROOT + each));
      assertThat(member.refused(restore(team + "--replace")))
          .contains("another owner", "the user bob", "--users=saved", "--users=target");
    }
  }

  @Test
  void a_new_user_role_or_sharded_keyspace_inherits_nothing_from_its_namesake() {
    var grant = "--keyspace=wide role grant-permission a --prefix read k";
    var read = "--keyspace=wide --user=ann:p get k";
    try (var member =
        cluster("data", "keyspace create wide --shards=2", "role add a", "user add ann:p", grant)) {
      var token = "get k --auth-jwt-token=" + member.client.auth().login("ann", "p");
      for (var commands :
          new String[] {
            "role delete a,role add a," + grant,
            "user delete ann,user add ann:p",
            "keyspace drop wide,keyspace create wide --shards=2"
          }) {
        member.ok(ROOT + "user grant-role ann a");
        member.ok(read);
        Stream.of(commands.split(",")).forEach(each -> member.ok(ROOT + each));
        assertThat(member.refused(read)).as(commands).contains("permission denied");
      }
      assertThat(member.refused(token)).contains("invalid auth token");
    }
  }

  @Test
  void roles_in_a_sharded_namesake_gain_no_data() {
    try (var member =
        cluster(
            "data",
            "keyspace create wide --shards=2",
            "role add a",
            "role add b",
            "user add ann:p",
            "user add bob:p",
            "user grant-role ann a",
            "user grant-role bob b",
            "--keyspace=wide role grant-permission a --prefix read k",
            save())) {
      for (int i = 0; i < 2; i++) {
        var ran = member.run(restore("--keyspace=wide --replace"));
        assertThat(ran.succeeded()).startsWith("Restored");
        assertThat(ran.err()).contains("Access to wide: these users of default: ann, root");
      }
      member.ok(ROOT + "keyspace drop wide");
      member.ok(ROOT + "keyspace create wide --shards=2");
      member.ok(ROOT + "--keyspace=wide role grant-permission b --prefix read k");
      assertThat(member.refused(restore("--keyspace=wide --replace"))).contains("another owner");
      assertThat(member.refused(restore("--keyspace=wide --replace --users=saved")))
          .contains("another owner");
    }
  }

  @Test
  void a_new_role_gets_no_saved_permissions_of_its_namesake() {
    try (var member =
        cluster(
            "data",
            "keyspace create wide --shards=2",
            "role add a",
            "user add ann:p",
            "user add bob:p",
            "user grant-role ann a",
            "--keyspace=wide role grant-permission a --prefix read k",
            save(),
            "user add eve:p",
            "user grant-role eve a")) {
      assertThat(member.ok(restore("--keyspace=wide --as=same --users=saved")))
          .contains("Granted a saved permission");

      Stream.of("role delete a", "role add a").forEach(each -> member.ok(ROOT + each));
      var again = restore("--keyspace=wide --as=other --users=saved");
      assertThat(member.refused(again)).contains("the role a may be a new role");
      Stream.of(
              "user delete ann",
              "user add ann:new",
              "user grant-role ann a",
              "user grant-role bob a")
          .forEach(each -> member.ok(ROOT + each));
      assertThat(member.refused(again)).contains("the role a may be a new role");
      assertThat(member.ok(restore("--keyspace=wide --as=other"))).contains("To grant it");
      assertThat(member.refused("--keyspace=other --user=bob:p get k")).contains("denied");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"ann:p", "ann --no-password"})
  void a_role_and_its_user_that_are_created_again_are_strangers(String ann) {
    var grant = "--keyspace=wide role grant-permission a --prefix read k";
    var create = List.of("role add a", "user add " + ann, "user grant-role ann a");
    try (var member = cluster("data", "keyspace create wide --shards=2")) {
      Consumer<String> run = command -> member.ok(ROOT + command);
      create.forEach(run);
      Stream.of(grant, save()).forEach(run);
      assertThat(member.ok(restore("--keyspace=wide --as=same --users=saved"))).contains("Granted");

      Stream.of("keyspace drop wide", "role delete a", "user delete ann").forEach(run);
      create.forEach(run);
      assertThat(member.refused(restore("--keyspace=wide --users=saved")))
          .contains("the role a may be a new role", "Restore without --users=saved");

      Stream.of("keyspace create wide --shards=2", grant).forEach(run);
      assertThat(member.refused(restore("--keyspace=wide --replace")))
          .contains("the role a would gain access");
      var savedUsers = restore("--keyspace=default --replace --users=saved");
      assertThat(member.refused(savedUsers)).contains("the saved role a", "revoke");
      run.accept("user revoke-role ann a");
      member.ok(savedUsers);
    }
  }

  @Test
  void a_role_without_users_proves_no_identity() {
    try (var member =
        cluster(
            "data",
            "keyspace create wide --shards=2",
            "role add a",
            "--keyspace=wide role grant-permission a --prefix read k",
            save(),
            "role delete a",
            "role add a")) {
      assertThat(member.refused(restore("--keyspace=wide --as=copy --users=saved")))
          .contains("the role a may be a new role");
    }
  }

  @Test
  void the_saved_roles_of_default_get_no_access_to_a_sharded_namesake() {
    try (var member =
        cluster(
            "data",
            "keyspace create wide --shards=2",
            "role add a",
            "user add ann:p",
            "user grant-role ann a",
            "--keyspace=wide role grant-permission a --prefix read k",
            save(),
            "role delete a")) {
      var restore = restore("--keyspace=default --replace --users=saved");
      assertThat(member.run(restore + " --dry-run").err())
          .contains("Access to wide: root, and these saved users of default: ann\n");
      member.ok(ROOT + "keyspace drop wide");
      assertThat(member.run(restore + " --dry-run").err()).contains("a new sharded keyspace");
      member.ok(ROOT + "keyspace create wide --shards=2");
      assertThat(member.refused(restore)).contains("another owner", "the saved role a");
    }
  }

  @Test
  void the_preview_has_the_changes_of_users_after_the_full_backup() {
    var target = "--backup-target=t=" + directory.resolve("backups");
    try (var member =
        withUsers(
            new SingleMember(directory.resolve("data"), target),
            "keyspace create team",
            "--keyspace=team user add left:l",
            "backup schedule t --upload-every=1s --yes",
            "backup status --wait=1m")) {
      assertThat(member.run(restore("--keyspace=team --as=copy --dry-run")).err())
          .contains("Access to copy: only the cluster's root");
      Stream.of(
              "--keyspace=team user add ann:p",
              "--keyspace=team user delete left",
              "keyspace alter team --root-password=a",
              "backup status --wait=1m")
          .forEach(each -> member.ok(ROOT + each));
      assertThat(member.run(restore("--keyspace=team --as=copy --users=saved --dry-run")).err())
          .contains("Access to copy: the saved users: ann, root\n");
    }
  }

  @Test
  void a_signed_token_is_invalid_for_the_next_user_and_keyspace_of_its_name() throws IOException {
    var key = Files.writeString(directory.resolve("key"), "s".repeat(32));
    try (var member =
        withUsers(
            new SingleMember(
                directory.resolve("data"), "--auth-token=jwt,sign-method=HS256,priv-key=" + key),
            "keyspace create team --root-password=a",
            "user add ann:p",
            "user grant-role ann root")) {
      var team = member.client(member.options(0).withKeyspace("team"));
      var ofTenant = "--keyspace=team get k --auth-jwt-token=" + team.auth().login("root", "a");
      var ofUser = "get k --auth-jwt-token=" + member.client.auth().login("ann", "p");
      Stream.of(ofTenant, ofUser).forEach(member::ok);
      Stream.of(
              "keyspace drop team",
              "keyspace create team --root-password=a",
              "user delete ann",
              "user add ann:p",
              "user grant-role ann root")
          .forEach(each -> member.ok(ROOT + each));
      assertThat(member.refused(ofTenant)).contains("invalid auth token");
      assertThat(member.refused(ofUser)).contains("revision of auth store is old");
    }
  }
}
