package io.concordkv.plugins.oidc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import io.concordkv.plugin.HttpRoutes;
import io.concordkv.plugin.LoginVerdict;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.testkit.ForwardProxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@SuppressWarnings({"NullAway.Init", "JavaUtilDate"})
class OidcAuthenticatorTest {
  @TempDir Path directory;
  private final AtomicLong nanos = new AtomicLong();
  private final AtomicInteger requests = new AtomicInteger();
  private HttpServer provider;
  private String issuer;
  private volatile ECKey key;
  private volatile String bearer = "";
  private volatile String redirect = "";
  private volatile CompletableFuture<Boolean> answers = CompletableFuture.completedFuture(true);

  @BeforeEach
  void start() throws Exception {
    key = newKey();
    provider = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    issuer = "http://127.0.0.1:" + provider.getAddress().getPort();
    provider.createContext(
        "/",
        exchange -> {
          try (exchange) {
            requests.incrementAndGet();
            if (!redirect.isEmpty()
                && !exchange.getRequestURI().getPath().equals("/keys")
                && !"moved".equals(exchange.getRequestURI().getQuery())) {
              exchange.getResponseHeaders().add("Location", redirect);
              exchange.sendResponseHeaders(302, -1);
              return;
            }
            boolean admitted =
                answers.join()
                    && (bearer.isEmpty()
                        || ("Bearer " + bearer)
                            .equals(exchange.getRequestHeaders().getFirst("Authorization")));
            var body =
                exchange.getRequestURI().getPath().equals("/keys")
                    ? new JWKSet(key).toString()
                    : "{\"issuer\":\"%s\",\"jwks_uri\":\"%<s/keys\"}".formatted(issuer);
            exchange.sendResponseHeaders(admitted ? 200 : 403, 0);
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
          }
        });
    provider.start();
  }

  @AfterEach
  void stop() {
    answers.complete(true);
    provider.stop(0);
  }

  private static ECKey newKey() throws JOSEException {
    return new ECKeyGenerator(Curve.P_256).keyIDFromThumbprint(true).generate();
  }

  private OidcAuthenticator logins(Map<String, String> more) {
    var settings = new HashMap<>(more);
    settings.putAll(Map.of("issuer", issuer, "audience", "concord"));
    return new OidcAuthenticator(new PluginSettings(settings), nanos::get);
  }

  private String verdict(OidcAuthenticator logins, ECKey by, String json) throws Exception {
    var claims =
        new JWTClaimsSet.Builder(JWTClaimsSet.parse(json))
            .issuer(issuer)
            .audience("concord")
            .subject("job")
            .claim("email", "a@example.com")
            .expirationTime(Date.from(Instant.now().plusSeconds(600)));
    var token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(by.getKeyID()).build(), claims.build());
    token.sign(new ECDSASigner(by));
    return logins.authenticate("-", token.serialize()).toString();
  }

  private void accepts(OidcAuthenticator logins) throws Exception {
    assertThat(verdict(logins, key, "{}")).startsWith("Accepted");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          false ; {} ; trust-email
          false ; {"email_verified":true} ; Accepted
          false ; {"xms_edov":true} ; Accepted
          false ; {"xms_edov":true,"email_verified":false} ; not verified
          true ; {} ; Accepted
          true ; {"xms_edov":false} ; not verified
          true ; {"_claim_names":{"groups":"src1"}} ; too many
          true ; {"hasgroups":true} ; too many
          """)
  void the_claims_of_entra_get_their_verdict(String trust, String claims, String expected)
      throws Exception {
    assertThat(verdict(logins(Map.of("user-claim", "email", "trust-email", trust)), key, claims))
        .contains(expected);
  }

  @Test
  void each_fetch_sends_the_present_token_of_the_file() throws Exception {
    var file = Files.writeString(directory.resolve("token"), "");
    var logins = logins(Map.of("token-file", file.toString()));
    for (var token : List.of("first", "second")) {
      bearer = token;
      key = newKey();
      Files.writeString(file, token + "\r\n");
      accepts(logins);
    }
    assertThatThrownBy(() -> accepts(logins(Map.of())))
        .hasMessageContainingAll("403", "token-file");
  }

  @Test
  void a_file_of_keys_replaces_the_provider() throws Exception {
    var file = Files.writeString(directory.resolve("keys"), new JWKSet(key).toString());
    var logins = logins(Map.of("keys-file", file.toString()));
    accepts(logins);
    key = newKey();
    Files.writeString(file, new JWKSet(key).toString());
    accepts(logins);
    assertThat(requests).hasValue(0);
    assertThatThrownBy(() -> logins(Map.of("keys-file", file + "x")))
        .hasMessageContaining("keys-file");
  }

  @Test
  void a_login_does_not_wait_for_the_end_of_a_slow_fetch() throws Exception {
    var logins = logins(Map.of());
    accepts(logins);
    answers = new CompletableFuture<>();
    for (int i = 0; i < 3; i++) {
      nanos.addAndGet(Duration.ofMinutes(6).toNanos());
      accepts(logins);
    }
    var withdrawn = key;
    key = newKey();
    answers.complete(true);
    accepts(logins);
    assertThat(requests).as("two fetches, and none has timed out").hasValue(4);
    assertThat(verdict(logins, withdrawn, "{}")).startsWith("Refused");
  }

  @Test
  void keys_outlast_an_outage_for_one_hour_and_fetches_have_a_rate() throws Exception {
    var logins = logins(Map.of());
    accepts(logins);
    answers = CompletableFuture.completedFuture(false);
    nanos.set(Duration.ofMinutes(59).toNanos());
    accepts(logins);
    for (int i = 0; i < 5; i++) {
      assertThatThrownBy(() -> verdict(logins, newKey(), "{}")).hasMessageContaining("403");
    }
    assertThat(requests).hasValue(4);
    nanos.set(Duration.ofMinutes(61).toNanos());
    assertThatThrownBy(() -> accepts(logins)).hasMessageContaining("403");
  }

  /// Signs the claims as they are, whatever their types.
  private String rawVerdict(String groupsClaim, String userClaim, String json) throws Exception {
    var claims = new HashMap<String, Object>(Map.of("iss", issuer, "aud", "concord", "sub", "job"));
    claims.put("exp", Instant.now().getEpochSecond() + 600);
    claims.putAll(JSONObjectUtils.parse(json));
    var token =
        new JWSObject(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(key.getKeyID()).build(),
            new Payload(claims));
    token.sign(new ECDSASigner(key));
    var verdict =
        logins(Map.of("groups-claim", groupsClaim, "user-claim", userClaim))
            .authenticate("-", token.serialize());
    return verdict instanceof LoginVerdict.Accepted accepted
        ? new TreeSet<>(accepted.groups()).toString()
        : verdict.toString();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          urn:zitadel:roles ; {"urn:zitadel:roles":{"b":{"31":"corp.test"},"a":{"7":"x.test"}}} ; [a, b]
          g   ; {"g":{}} ; []
          g   ; {"g":null} ; []
          g   ; {"g":"a"} ; [a]
          g   ; {"g":["a",1000]} ; [1000, a]
          g.h ; {"g":{"h":["a"]}} ; [a]
          g.h ; {"g":1,"g.h":["a"]} ; [a]
          g.h ; {} ; []
          """)
  void groups_come_from_a_string_a_list_or_an_object_of_grants(
      String claim, String json, String groups) throws Exception {
    assertThat(rawVerdict(claim, "sub", json)).isEqualTo(groups);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          g   ; sub ; {"g":7} ; the claim g is a number
          g   ; sub ; {"g":true} ; the claim g is a boolean
          g   ; sub ; {"g":["a",null]} ; an element of the claim g is null
          g   ; sub ; {"g":[true]} ; an element of the claim g is a boolean
          g   ; sub ; {"g":[{"name":"a"}]} ; an element of the claim g is an object
          g   ; sub ; {"g":[["a"]]} ; an element of the claim g is a list
          g   ; sub ; {"g":{"admins":false}} ; the claim g is an object whose member admins is a boolean
          g   ; sub ; {"g":{"admins":{}}} ; member admins is an empty object
          g   ; sub ; {"g":{"admins":{"roles":["view"]}}} ; member admins is an object
          g.h ; sub ; {"g":["h"]} ; the claim g is a list
          g   ; uid ; {"uid":7} ; the claim uid is a number
          g   ; uid ; {"uid":["ann"]} ; the claim uid is a list
          g   ; email ; {"email":"a@b","email_verified":[true]} ; the claim email_verified is a list
          g   ; sub ; {"sub":{"id":"ann"}} ; the claim sub is an object
          g   ; sub ; {"aud":7} ; the claim aud is a number
          g   ; sub ; {"aud":["concord",7]} ; an element of the claim aud is a number
          g   ; sub ; {"iss":["a"]} ; the claim iss is a list
          g   ; sub ; {"exp":"4000000000"} ; the claim exp is a string
          g   ; sub ; {"iat":"1"} ; the claim iat is a string
          g   ; sub ; {"aud":"other"} ; aud
          """)
  void a_claim_of_an_unexpected_type_is_named(
      String groups, String user, String json, String reason) throws Exception {
    assertThat(rawVerdict(groups, user, json)).startsWith("Refused").contains(reason);
  }

  private OidcAuthenticator routed(String issuerUrl, ForwardProxy proxy) {
    return new OidcAuthenticator(
        new PluginSettings(Map.of("issuer", issuerUrl, "audience", "concord")),
        nanos::get,
        HttpRoutes.of(Map.of("HTTP_PROXY", proxy.address(), "HTTPS_PROXY", proxy.address())));
  }

  @Test
  void a_refused_tunnel_names_the_proxy_and_not_the_token() throws Exception {
    try (var proxy = new ForwardProxy(provider.getAddress().getPort())) {
      proxy.refuseWith(403);
      assertThatThrownBy(() -> accepts(routed("https://id.test", proxy)))
          .hasMessageContainingAll("403", "the proxy " + proxy.address())
          .hasMessageNotContaining("token-file");
      assertThatThrownBy(() -> accepts(routed("https://id_1.test", proxy)))
          .hasMessageContaining("underscore in the host name id_1.test");
      assertThat(proxy.requests()).containsExactly("CONNECT id.test:443");
    }
  }

  @Test
  void each_url_of_a_redirect_has_its_own_route() throws Exception {
    try (var proxy = new ForwardProxy(provider.getAddress().getPort())) {
      redirect = "http://id.test/?moved";
      accepts(routed(issuer, proxy));
      assertThat(proxy.requests()).containsExactly("GET http://id.test/?moved");
    }
  }

  @Test
  void a_redirect_keeps_the_scheme_and_takes_the_token_to_no_other_server() throws Exception {
    bearer = "first";
    var settings =
        Map.of("token-file", Files.writeString(directory.resolve("token"), bearer).toString());
    redirect = "/?moved";
    accepts(logins(settings));
    redirect = issuer.replace("127.0.0.1", "localhost") + "/?moved";
    assertThatThrownBy(() -> accepts(logins(settings))).hasMessageContaining("403");
    redirect = issuer.replace("http", "https");
    assertThatThrownBy(() -> accepts(logins(settings))).hasMessageContaining("another scheme");
    redirect = "/";
    assertThatThrownBy(() -> accepts(logins(settings))).hasMessageContaining("20 redirects");
  }
}
