package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Two members with TLS and an audit log. The keyspace `one` has its only replica on member 1, so
/// member 0 passes its calls on. The members advertise host names with an underscore.
final class PassedCallsIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path directory;
  private TestAuthority authority;
  private final List<Integer> ports = LoopbackPorts.free(4);
  private final List<ServerUnderTest> servers = new ArrayList<>();

  /// Small calls use frames only if peers have TLS, too.
  private String peerScheme = "http";

  @BeforeEach
  void issueCertificates() throws IOException {
    authority = new TestAuthority(directory);
    authority.issue("root", "root");
    authority.issue("app", "app");
    Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost etcd_0 etcd_1\n");
  }

  @AfterEach
  void stop() {
    servers.forEach(ServerUnderTest::kill);
  }

  /// Member `i` has the certificate `n<i>`.
  private void start(String... flags) {
    for (int i = 0; i < 2; i++) {
      var arguments =
          new ArrayList<>(
              List.of(
                  "server",
                  "--name=n" + i,
                  "--data-dir=" + directory.resolve("data" + i),
                  "--listen-client-urls=" + url(i),
                  "--advertise-client-urls=https://etcd_" + i + ":" + ports.get(i),
                  "--listen-peer-urls=" + peerUrl(i),
                  "--peer-auto-tls=" + peerScheme.equals("https"),
                  "--initial-cluster=n0=%s,n1=%s".formatted(peerUrl(0), peerUrl(1)),
                  "--cert-file=" + authority.path("n" + i + ".pem"),
                  "--key-file=" + authority.path("n" + i + ".key"),
                  "--audit-log-dir=" + directory.resolve("audit" + i),
                  "--bcrypt-cost=4"));
      arguments.addAll(List.of(flags));
      servers.add(
          ServerUnderTest.startWithHosts(
              directory.resolve("hosts"), directory.resolve(i + ".log"), arguments));
    }
    servers.forEach(server -> server.awaitReady(PATIENCE));
  }

  private void startWithLogins(String... flags) {
    var all = new ArrayList<>(List.of(flags));
    all.add("--client-cert-auth");
    all.add("--trusted-ca-file=" + authority.path("authority.pem"));
    start(all.toArray(String[]::new));
    run("root", "user add root:cluster").succeeded();
    run("root", "auth enable").succeeded();
  }

  private String url(int member) {
    return "https://127.0.0.1:" + ports.get(member);
  }

  private String peerUrl(int member) {
    return peerScheme + "://127.0.0.1:" + ports.get(2 + member);
  }

  /// Runs a command at member 0.
  private Ran run(String certificate, String words) {
    var all = new ArrayList<>(List.of(words.split(" ")));
    all.addAll(
        List.of(
            "--endpoints=" + url(0),
            "--cacert=" + authority.path("authority.pem"),
            "--cert=" + authority.path(certificate + ".pem"),
            "--key=" + authority.path(certificate + ".key")));
    if (!words.contains("--command-timeout")) {
      all.add("--command-timeout=60s");
    }
    return LocalCommand.run(all.toArray(String[]::new));
  }

  private ConcordClient client(UnaryOperator<ClientOptions> change) {
    return ConcordClient.open(
        change.apply(
            ClientOptions.of(url(0)).withCallTimeout(PATIENCE).withTls(authority.client("app"))));
  }

  /// Creates the keyspace `one`, and returns what the command says about its users.
  private String createOne() {
    // A new replica goes to a member that is not drained.
    run("root", "node drain n0").succeeded();
    var created = run("root", "keyspace create one --replicas=1 --transactions");
    created.succeeded();
    run("root", "node accept n0").succeeded();
    run("root", "keyspace alter one --members=n1").succeeded();
    return created.err();
  }

  /// Waits for an entry in the audit log of a member that has all `fields`, and returns it.
  private String entry(int member, String... fields) {
    var wanted = Stream.of(fields).map(field -> field.replace('\'', '"')).toList();
    var found = new ArrayList<String>();
    Eventually.holds(
        "member " + member + " logs " + wanted,
        PATIENCE,
        () ->
            found.addAll(
                audit(member).filter(line -> wanted.stream().allMatch(line::contains)).toList()));
    return found.getFirst();
  }

  private Stream<String> audit(int member) {
    try (var files = Files.list(directory.resolve("audit" + member))) {
      var lines = new ArrayList<String>();
      for (var file : files.toList()) {
        lines.addAll(Files.readAllLines(file));
      }
      return lines.stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String address(String entry) {
    return entry.replaceFirst(".*\"address\":\"([^\"]*)\".*", "$1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void members_with_certificates_for_servers_only_pass_on_calls_with_their_clients(String peers)
      throws Exception {
    peerScheme = peers;
    authority.forServersOnly("n0");
    authority.forServersOnly("n1");
    startWithLogins();
    assertThat(createOne()).contains("The keyspace is closed");
    assertThat(run("app", "--keyspace=one put k v").err()).contains("the keyspace is closed");

    run("root", "keyspace alter one --root-password=tenant").succeeded();
    entry(
        1,
        "'user':'root','certificate':'root'",
        "'keyspace':'one','rpc':'v1.Keyspaces/ResetRoot'",
        "permitted");
    run("app", "--keyspace=one --user=root:tenant user add ann:secret").succeeded();
    run("app", "--keyspace=one --user=root:tenant user grant-role ann root").succeeded();
    run("app", "--keyspace=one --user=ann:secret put by-ann v").succeeded();

    var put = "'keyspace':'one','rpc':'KV/Put'";
    var first =
        entry(
            0,
            "'user':'ann','certificate':'app'",
            put,
            "'passedOn':true",
            "by-ann",
            "'revision':2");
    var second = entry(1, "'user':'ann','certificate':'app'", put, "'passedBy':", "by-ann");
    assertThat(address(second)).isEqualTo(address(first));

    run("app", "--keyspace=one --user=root:cluster snapshot save " + directory.resolve("a.db"))
        .succeeded();
    run("root", "--keyspace=one snapshot save " + directory.resolve("b.db")).succeeded();
    assertThat(run("app", "--keyspace=one snapshot save " + directory.resolve("c.db")).exit())
        .isNotZero();

    // Member 0 asks member 1, where the certificate must prove the cluster's root, too.
    run("root", "keyspace create shut").succeeded();
    Eventually.holds(
        "both members list their watches",
        PATIENCE,
        () -> run("root", "--keyspace=shut watchers").exit() == 0);
    assertThat(run("app", "--keyspace=shut watchers").err()).contains("the keyspace is closed");

    run("root", "--keyspace=shut get --snapshot k").succeeded();
    assertThat(run("app", "--keyspace=shut get --snapshot k").err())
        .contains("the keyspace is closed");
    assertThat(run("root", "--keyspace=one get --snapshot k").err()).contains("user name is empty");

    run("root", "keyspace create two --transactions --root-password=second").succeeded();
    try (var client =
        client(options ->
            options
                .withKeyspace("one")
                .withUserOf("one", "ann", "secret")
                .withUserOf("two", "root", "second"))) {
      client.transact(tx -> {
        tx.in("one").put("in-one", "v");
        tx.in("two").put("in-two", "v");
        return true;
      });
    }
    var commit = "'rpc':'v1.Store/Commit'";
    entry(0, "'user':'ann'", "'keyspace':'one'," + commit, "'keys':[{'key':'in-one'}]");
    entry(
        0,
        "'user':'root'",
        "'keyspace':'two'," + commit,
        "'selected':'one'",
        "'keys':[{'key':'in-two'}]");
    assertThat(Stream.concat(audit(0), audit(1)))
        .noneMatch(line -> line.contains("tenant") || line.contains("secret"));
  }

  @Test
  @Tag("long")
  void members_trust_each_other_without_a_file_of_authorities() throws IOException {
    authority.issue("n0", "n0", "127.0.0.1", "etcd_0");
    authority.issue("n1", "n1", "127.0.0.1", "etcd_1");
    start();
    assertThat(createOne()).isEmpty();
    run("app", "--keyspace=one put k v").succeeded();
    entry(0, "'rpc':'KV/Put'", "'passedOn':true", "permitted");
  }

  @Test
  @Tag("long")
  void a_passed_call_lacks_the_identity_of_the_member_and_reports_a_failed_handshake()
      throws Exception {
    authority.issue("n0", "root", "127.0.0.1", "etcd_0");
    authority.issue("n1", "root", "127.0.0.1", "etcd_1");
    authority.revoke("list.crl", authority.issue("lost", "lost"));
    startWithLogins("--client-crl-file=" + authority.path("list.crl"));
    createOne();
    assertThat(run("app", "--keyspace=one put k v").err()).contains("the keyspace is closed");
    run("root", "--keyspace=one put k v").succeeded();
    entry(1, "'certificate':'root'", "'clusterRoot':true", "permitted");

    // Member 0 connects again after its renewal, and member 1 then has a revoked certificate.
    authority.revoke("list.crl", authority.issue("n1", "root", "127.0.0.1", "etcd_1"));
    authority.issue("n0", "root", "127.0.0.1", "etcd_0");
    Eventually.holds(
        "the call is not sent",
        PATIENCE,
        () ->
            run("root", "--keyspace=one put k v --command-timeout=2s")
                .err()
                .matches("(?s).*was not sent.*revoked.*"));
    Eventually.holds(
        "the cause is logged",
        TestCluster.READY,
        () -> servers.getFirst().output().contains("cannot forward calls to member=etcd_1"));
  }
}
