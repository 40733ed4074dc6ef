package io.concordkv.cli.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;

import com.google.protobuf.ByteString;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import com.unboundid.ldap.listener.InMemoryDirectoryServer;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.programs.Etcdctl;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Credentials;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.grpc.netty.NettyChannelBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@SuppressWarnings({"NullAway.Init", "JavaUtilDate"})
class ExternalLoginsIT {
  private static final String FAILED = "authentication failed";

  @TempDir static Path directory;
  private static PluginMembers members;
  private static InMemoryDirectoryServer ldap;
  private static HttpServer provider;
  private static ECKey key;
  private static String issuer;
  private static ConcordClient root;

  @BeforeAll
  static void start() throws Exception {
    ldap = new ExampleDirectory(directory).start();
    startProvider();
    members = new PluginMembers(directory, 1);
    FaultyPlugin.install(members.plugins(0).resolve("faulty"), 1);
    var config =
        """
        authenticators:
          corp: &corp
            plugin: ldap
            URL: ldaps://127.0.0.1:%d
            ca-file: %s
            user-dn: uid={},ou=people,dc=example
            timeout: 60s
            roles: {default: {admins: root, dev: [app, absent]}, team: {"CN=Dev, OU=Groups, DC=example": root}}
          search: {<<: *corp, url: "ldap://127.0.0.1:%d", user-dn: "", user-base: "ou=people,dc=example",
            bind-dn: cn=reader, bind-password: "0123"}
          plain: {<<: *corp, url: "ldap://127.0.0.1:%d"}
          untrusted: {<<: *corp, ca-file: ""}
          ci: {plugin: oidc, issuer: "%s", audience: concord, groups-claim: realm.roles, timeout: 60s,
            roles: {default: {dev: app, adm: root}}}
          faulty: {plugin: faulty, timeout: 1h, roles: {default: {all: app}}}
        """
            .formatted(
                ldap.getListenPort("tls"),
                directory.resolve("ca.pem"),
                ldap.getListenPort("start"),
                ldap.getListenPort("plain"),
                issuer);
    members.start(
        0,
        "--audit-log-dir=" + directory.resolve("audit"),
        "--audit-log=all",
        "--config-file="
            + Files.writeString(directory.resolve("c.yaml"), config.replace("\n", "\r\n")));
    for (var command :
        List.of(
            "keyspace create team",
            "keyspace create wide --shards=2",
            "user add root:r",
            "user grant-role root root",
            "role add app",
            "role grant-permission app readwrite app/ --prefix",
            "auth enable")) {
      members.run(command).succeeded();
    }
    root = user("root", "r");
    root.keyspaces().resetRoot("team", "t");
  }

  private static void startProvider() throws Exception {
    key = new ECKeyGenerator(Curve.P_256).generate();
    provider = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    issuer = "http://127.0.0.1:" + provider.getAddress().getPort();
    Map.of(
            "/keys",
            new JWKSet(key).toString(),
            "/.well-known/openid-configuration",
            "{\"issuer\":\"%1$s\",\"jwks_uri\":\"%1$s/keys\"}".formatted(issuer))
        .forEach((path, body) ->
            provider.createContext(
                path,
                exchange -> {
                  exchange.sendResponseHeaders(200, 0);
                  exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
                  exchange.close();
                }));
    provider.start();
  }

  @AfterAll
  static void stop() {
    members.close();
    provider.stop(0);
    ldap.close();
  }

  private static ConcordClient user(String name, String password) {
    return members.client(members.options(0).withUser(name, password));
  }

  /// Unlike the client, it does not try again.
  private static void refused(String name, String password, String text) {
    var channel =
        NettyChannelBuilder.forTarget(URI.create(members.url(0)).getAuthority())
            .usePlaintext()
            .build();
    try {
      var request = AuthenticateRequest.newBuilder().setName(name).setPassword(password).build();
      assertThatThrownBy(() -> AuthGrpc.newBlockingStub(channel).authenticate(request), "%s", name)
          .hasMessageContaining(text);
    } finally {
      channel.shutdownNow();
    }
  }

  private static JWTClaimsSet.Builder claims() {
    return new JWTClaimsSet.Builder()
        .issuer(issuer)
        .audience("concord")
        .subject("job")
        .claim("realm", Map.of("roles", List.of("dev")))
        .expirationTime(Date.from(Instant.now().plusSeconds(600)));
  }

  private static String signed(JWTClaimsSet.Builder claims, ECKey by) throws JOSEException {
    var token = new SignedJWT(new JWSHeader(JWSAlgorithm.ES256), claims.build());
    token.sign(new ECDSASigner(by));
    return token.serialize();
  }

  @Test
  void etcdctl_logs_in_with_a_password_or_a_token() throws Exception {
    Etcdctl.assumePresent();
    for (var login : List.of("corp/bob:secret", "ci/-:" + signed(claims(), key))) {
      assertThat(
              Etcdctl.run(
                      members.url(0),
                      "",
                      List.of("--dial-timeout=60s", "--user=" + login, "put", "app/a", "1"))
                  .succeeded())
          .contains("OK");
    }
  }

  @Test
  void groups_give_the_roles_of_each_keyspace() {
    var first =
        IntStream.range(0, 4)
            .mapToObj(_ ->
                user("search/BOB", "secret")
                    .kv()
                    .putAsync(
                        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("app/a")).build()))
            .toList();
    first.forEach(CompletableFuture::join);
    assertThat(root.auth().user("search/bob").getRolesList()).containsExactly("app");
    assertThat(members.run("put other 1 --user=corp/bob:secret").err())
        .contains("permission denied");
    members.run("put other 1 --user=corp/bob:secret --keyspace=team").succeeded();
    members.run("put other 1 --user=corp/ann:secret --keyspace=wide").succeeded();
    assertThat(members.run("get a --user=corp/ann:secret --keyspace=team").err())
        .contains("no existing role in the keyspace team");
  }

  @Test
  void a_sharded_keyspace_checks_the_permission_of_an_external_user_and_then_the_value() {
    for (var command :
        List.of(
            "role grant-permission app write own",
            "validator create v --prefix=o --set=schema={}")) {
      members.run(command + " --user=corp/ann:secret --keyspace=wide").succeeded();
    }
    var bob = user("corp/bob", "secret");
    BiConsumer<String, String> commit =
        (name, value) ->
            bob.transact(tx -> {
              tx.in("wide").put(name, value);
              return true;
            });
    commit.accept("own", "1");
    assertThatThrownBy(() -> commit.accept("own", "x")).hasMessageContaining("not JSON");
    assertThatThrownBy(() -> commit.accept("other", "x")).hasMessageContaining("permission denied");
    assertThat(members.run("validator drop v --user=corp/bob:secret --keyspace=wide").err())
        .contains("permission denied");
  }

  @Test
  @Tag("long")
  void a_signed_token_of_an_external_user_ends_early(@TempDir Path other) throws Exception {
    var secret = Files.writeString(other.resolve("secret"), "s".repeat(32));
    try (var signing = new PluginMembers(other, 1)) {
      FaultyPlugin.install(signing.plugins(0).resolve("faulty"), 1);
      signing.start(
          0,
          "--config-file=" + directory.resolve("c.yaml"),
          "--auth-token=jwt,sign-method=HS256,ttl=10h,priv-key=" + secret);
      for (var command :
          List.of("user add root:r", "auth enable", "put a 1 --user=corp/ANN:secret")) {
        signing.run(command).succeeded();
      }
      var token =
          SignedJWT.parse(signing.client(signing.options(0)).auth().login("corp/ann", "secret"));
      assertThat(token.getJWTClaimsSet().getExpirationTime())
          .isBefore(Instant.now().plus(Duration.ofMinutes(16)));
    }
  }

  @Test
  void a_login_removes_the_roles_of_a_left_group() throws Exception {
    var eve = user("corp/eve", "secret").kv();
    eve.put("app/a", "1");
    ldap.modify(
        "dn: cn=dev,ou=groups,dc=example",
        "changetype: modify",
        "delete: memberUid",
        "memberUid: eve");
    refused("corp/eve", "secret", "no existing role");
    assertThatThrownBy(() -> eve.put("app/a", "1")).hasMessageContaining("permission denied");
  }

  @Test
  void wrong_logins_and_unprotected_connections_are_refused() {
    refused("corp/ann", "wrong", FAILED);
    refused("corp/ann", "", FAILED);
    for (var name :
        List.of(
            "corp/",
            "corp/nobody",
            "corp/ann,ou=people",
            "search/a*",
            "search/ann)(uid=*",
            "ann",
            "other/ann")) {
      refused(name, "secret", FAILED);
    }
    refused("plain/ann", "secret", "UNAVAILABLE: concordkv: authenticator plain: plugin ldap");
    refused("untrusted/ann", "secret", "plugin ldap");
    root.auth().addUser("corp/local", "own");
    refused("corp/local", "secret", "is a local user");
  }

  @Test
  void only_a_valid_token_of_the_provider_counts() throws Exception {
    for (var wrong :
        List.of(
            claims().issuer("other"),
            claims().audience("other"),
            claims().expirationTime(null),
            claims().expirationTime(new Date(0)),
            claims().subject("other"),
            claims().subject(null))) {
      refused("ci/job", signed(wrong, key), FAILED);
    }
    var shared = new SignedJWT(new JWSHeader(JWSAlgorithm.HS256), claims().build());
    shared.sign(new MACSigner(key.toPublicKey().getEncoded()));
    for (var wrong :
        List.of(
            "text",
            shared.serialize(),
            new PlainJWT(claims().build()).serialize(),
            signed(claims(), new ECKeyGenerator(Curve.P_256).generate()))) {
      refused("ci/job", wrong, FAILED);
    }
  }

  @Test
  void jobs_that_share_a_subject_have_their_own_roles_until_its_deletion() throws Exception {
    var token = signed(claims().subject("shared").issueTime(new Date()), key);
    var dev = user("ci/-", token);
    var adm =
        user(
            "ci/-", signed(claims().subject("shared").claim("realm", Map.of("roles", "adm")), key));
    dev.kv().put("app/a", "1");
    adm.kv().put("secret", "1");
    assertThatThrownBy(() -> dev.kv().get("secret")).hasMessageContaining("permission denied");
    assertThatThrownBy(() -> dev.auth().addUser("x", "x"))
        .hasMessageContaining("permission denied");
    Consumer<ConcordClient> commit =
        by ->
            by.transact(tx -> {
              tx.in("wide").put("secret", "1");
              return true;
            });
    assertThatThrownBy(() -> commit.accept(dev)).hasMessageContaining("permission denied");
    user("ci/-", token).kv().put("app/a", "1");
    commit.accept(adm);
    root.auth().deleteUser("ci/shared");
    refused("ci/-", token, "was deleted");
    assertThatThrownBy(() -> adm.kv().get("secret")).hasMessageContaining("was deleted");
  }

  @Test
  void the_audit_log_has_the_proved_user_and_no_value() throws Exception {
    members.run("validator create a --prefix=app/json --set=schema={} --user=root:r").succeeded();
    var job = user("ci/-", signed(claims().subject("audited"), key));
    assertThatThrownBy(() -> job.kv().put("app/json", "VALBAD")).hasMessageContaining("refuses");
    var file = directory.resolve("audit/audit-%020d.jsonl".formatted(1)).toFile();
    Supplier<String> log = () -> contentOf(file);
    Eventually.holds(
        "it is written",
        PluginMembers.PATIENCE,
        () -> log.get().contains("validator a refuses the value\""));
    assertThat(log.get())
        .doesNotContain("VALBAD")
        .containsPattern("\"user\":\"ci/audited\".*Authenticate");
  }

  @Test
  void each_login_asks_for_a_new_token() throws Exception {
    var tokens =
        new ConcurrentLinkedQueue<>(List.of(signed(claims(), key), signed(claims(), key) + "\n"));
    var kv =
        members
            .client(
                members
                    .options(0)
                    .withCredentials(new Credentials.Supplied("ci/job", tokens::remove)))
            .kv();
    for (int i = 0; i < 2; i++) {
      kv.put("app/a", "1");
      root.auth().deleteUser("ci/job");
    }
    assertThatThrownBy(() -> kv.put("app/a", "1")).isInstanceOf(NoSuchElementException.class);
  }

  @Test
  void a_plugin_that_hangs_delays_no_other_login() {
    refused("faulty/a", "error", "plugin faulty");
    var clients = IntStream.range(0, 17).mapToObj(_ -> user("faulty/a", "hang")).toList();
    var hanging =
        clients.stream().map(each -> each.kv().putAsync(PutRequest.getDefaultInstance())).toList();
    Eventually.holds(
        "the plugin hangs", PluginMembers.PATIENCE, () -> Boolean.getBoolean(FaultyPlugin.HANGS));
    user("corp/ann", "secret").kv().put("a", "1");
    user("root", "r").kv().put("a", "1");
    assertThat(hanging).noneMatch(CompletableFuture::isDone);
    clients.forEach(ConcordClient::close);
    user("faulty/a", "java.lang.String").kv().put("app/a", "1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "plugin: none; plugins0",
        "plugin: ldap; setting url is missing",
        "plugin: oidc, isuer: x; no setting isuer",
        "plugin: oidc, issuer: ftp://localhost; https://",
        "plugin: faulty, timeout: soon; timeout must"
      })
  void a_wrong_setting_prevents_the_start(String settings, String expected) {
    assertThatThrownBy(
            () -> members.parse(0, "--authenticators=a: {roles: {k: {g: r}}, " + settings + "}"))
        .hasMessageContainingAll("--authenticators: a", expected);
  }
}
