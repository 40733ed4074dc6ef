package io.concordkv.cli.secure;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.members.ClusterContact;
import io.concordkv.cli.programs.InProcessServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The commands that the Helm chart runs. Plain commands of a cluster are the user `client`.
final class SetupIT {
  @TempDir Path directory;

  private TestCluster start(String name, boolean gated) throws IOException {
    var folder = Files.createDirectory(directory.resolve(name));
    return TestCluster.in(
            folder, 1, "--node-labels=zone=", "--bcrypt-cost=4", "--require-auth=" + gated)
        .withTls()
        .found();
  }

  private static Object[] asRoot(TestCluster cluster) {
    var files = cluster.certificates();
    return new Object[] {"--cert=" + files.file("root.pem"), "--key=" + files.file("root.key")};
  }

  @Test
  void users_have_exactly_the_grants_of_the_last_setup() throws IOException {
    try (var cluster = start("a", false)) {
      var root = asRoot(cluster);
      var both = "setup --yes --grant=client:readwrite:/a/ --grant=client:write:/b:c/";
      assertThat(cluster.ok(both, root)).contains("enable authentication", "user client");
      assertThat(cluster.ok(both, root)).isEqualTo("The cluster is set up");
      cluster.ok("put /a/1 v");
      cluster.ok("put /b:c/1 v");
      assertThat(cluster.refused("get /b:c/1")).contains("permission denied");

      cluster.ok("setup --yes --grant=client:read:/a/", root);
      assertThat(cluster.ok("get /a/1")).endsWith("v");
      assertThat(cluster.refused("put /a/1 w")).contains("permission denied");
      assertThat(cluster.refused("put /b:c/1 w")).contains("permission denied");

      assertThat(cluster.ok("setup --grant=client:read:/a/", root)).contains("is set up");
      assertThat(cluster.refused("setup", root)).contains("would delete the role setup:client");
      assertThat(cluster.ok("get /a/1")).endsWith("v");
      assertThat(cluster.ok("setup --yes", root)).contains("delete the role setup:client");
      assertThat(cluster.refused("get /a/1")).contains("permission denied");
    }
  }

  @Test
  void bad_input_and_a_wrong_certificate_leave_the_cluster_usable() throws IOException {
    try (var cluster = start("a", false)) {
      assertThat(cluster.refused("setup --yes --grant=client:read:"))
          .contains("app:readwrite:/app/");
      assertThat(cluster.refused("setup --yes --grant=a:read:/ --grant=a:write:/"))
          .contains("twice");
      assertThat(cluster.refused("setup --yes")).contains("would be locked out");
      assertThat(cluster.ok("auth status")).contains("false");
      assertThat(cluster.ok("user list")).isEmpty();
    }
  }

  @Test
  void only_the_first_setup_restores() throws IOException {
    var repository = directory.resolve("repository");
    try (var old = start("old", false)) {
      old.ok("put /a/1 saved");
      old.ok("backup save --yes", repository);
    }
    try (var cluster = start("new", true)) {
      var root = asRoot(cluster);
      var setup = "setup --yes --grant=client:readwrite:/a/ --restore=" + repository;
      assertThat(cluster.refused("put /a/1 early --command-timeout=2s")).contains("is not set up");
      var curl =
          new ArrayList<>(List.of(cluster.url(0) + "/v3/kv/range", "-d", "{\"key\":\"YQ==\"}"));
      cluster
          .certificates()
          .clientFlags()
          .forEach(flag -> curl.addAll(List.of(flag.split("=", 2))));
      assertThat(CurlIT.curl(curl.toArray(String[]::new))).contains("is not set up");
      assertThat(cluster.refused(setup + "-missing", root)).contains("the setup is incomplete");
      assertThat(cluster.refused("get /a/1")).as("no empty store serves").contains("denied");
      assertThat(cluster.ok(setup, root)).contains("Restored");
      assertThat(cluster.ok("get /a/1")).endsWith("saved");
      assertThat(cluster.refused("get /other")).contains("permission denied");
      cluster.ok("put /a/1 newer");
      assertThat(cluster.ok(setup, root)).contains("Nothing is restored");
      assertThat(cluster.ok("get /a/1")).endsWith("newer");
    }
  }

  @Test
  void a_shrink_guesses_no_name_and_a_hook_needs_no_cluster() throws IOException {
    try (var cluster = start("a", false)) {
      assertThat(cluster.ok("member shrink 1 --if-running=" + cluster.address(0)))
          .isEqualTo("No surplus members remain");
      cluster.ok("member add n0 --learner --peer-urls=https://127.0.0.1:1");
      assertThat(cluster.refused("member shrink 1 --yes --if-running=" + cluster.address(0)))
          .contains("has not started");
      assertThat(cluster.ok("member list").lines()).hasSize(2);
      var hook = "member shrink 1 --yes --wait=1ms --if-running=" + cluster.address(0);
      assertThat(cluster.refused(hook + " --endpoints=127.0.0.1:1 --dial-timeout=1s"))
          .contains("refused");
      cluster.member(0).stop();
      assertThat(cluster.ok(hook + " --cert=missing --key=missing"))
          .contains("Nothing was checked");
      assertThat(cluster.refused("member shrink 1 --yes --wait=1ms --dial-timeout=1s"))
          .contains("refused");
    }
  }

  @Test
  void the_endpoints_must_be_the_members_of_one_cluster() throws IOException {
    try (var one = start("a", false);
        var other = TestCluster.single(directory.resolve("b")).found()) {
      var root = asRoot(one);
      var mixed = "setup --yes --endpoints=http://" + other.address(0) + "," + one.url(0);
      assertThat(one.refused(mixed, root)).contains("different clusters");
      one.ok("setup --yes", root);
      assertThat(
              one.refused(
                  "setup --dial-timeout=1s --command-timeout=5s --endpoints="
                      + one.url(0)
                      + ",https://127.0.0.1:1",
                  root))
          .contains("no response from");
      one.ok("member add n0 --learner --peer-urls=https://127.0.0.1:1", root);
      assertThat(one.refused("setup", root)).contains("does not consist of 1 voters");
    }
  }

  @Test
  void a_shrink_waits_for_a_cluster_that_responds_late() throws IOException, InterruptedException {
    try (var cluster = start("a", false);
        var client = cluster.client(Duration.ofSeconds(1))) {
      cluster.member(0).stop();
      var contact = new ClusterContact(TestCluster.READY, _ -> cluster.restart(0));
      assertThat(contact.read(() -> client.cluster().members(true)).getMembersCount()).isOne();
    }
  }

  @Test
  void a_shrink_removes_a_stopped_member_before_a_healthy_one() {
    try (var cluster = TestCluster.in(directory, 3).withTls().found()) {
      assertThat(cluster.refused("member shrink 2")).doesNotContain("not connected");
      cluster.member(1).stop();
      Eventually.until(
          () -> cluster.refused("member shrink 2"),
          error -> error.contains("Warning: n2 would stay, but is not connected"));
      var shrunk = cluster.run("member shrink 1 --yes");
      assertThat(shrunk.succeeded()).contains("Removed n2\nRemoved n3");
      assertThat(shrunk.err()).doesNotContain("would stay");
      ((InProcessServer) cluster.member(2)).stopRemoved();
      cluster.ok("put k v");
    }
  }
}
