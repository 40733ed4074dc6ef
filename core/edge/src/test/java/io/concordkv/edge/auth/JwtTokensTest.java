package io.concordkv.edge.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.concordkv.node.access.TokenScope;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.api.Header;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.Principal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class JwtTokensTest {
  private static final Duration TTL = Duration.ofMinutes(5);

  @TempDir Path directory;
  private long nanos;
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");

  private String file(String name, String type, Key key) throws IOException {
    return file(name, type, key.getEncoded());
  }

  private String file(String name, String type, byte[] der) throws IOException {
    var body = Base64.getMimeEncoder().encodeToString(der);
    // Some editors add a byte order mark.
    var text = "\uFEFF-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(type, body, type);
    return Files.writeString(directory.resolve(name), text).toString();
  }

  private String secret() throws IOException {
    return Files.writeString(directory.resolve("secret"), "0123456789".repeat(8)).toString();
  }

  private JwtTokens tokens(String method, String signing, String verifying) {
    return new JwtTokens(method, signing, verifying, TTL, () -> now, () -> nanos);
  }

  @ParameterizedTest
  @CsvSource({"RS256, RSA", "PS384, RSA", "ES256, EC", "EdDSA, Ed25519"})
  void a_token_proves_its_user_until_it_expires(String method, String kind)
      throws IOException, GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance(kind);
    if (kind.equals("EC")) {
      generator.initialize(new ECGenParameterSpec("secp256r1"));
    } else if (kind.equals("RSA")) {
      generator.initialize(2048);
    }
    var keys = generator.generateKeyPair();
    var signing = file("private.pem", "PRIVATE KEY", keys.getPrivate());
    var verifying = file("public.pem", "PUBLIC KEY", keys.getPublic());
    var token = Objects.requireNonNull(tokens(method, signing, "").issue("alice", 7));
    var other = tokens(method, "", verifying);

    assertThat(tokens(method, signing, verifying).verify(token)).isNotNull();
    assertThat(other.verify(token)).isEqualTo(new Principal("alice", 7));
    assertThat(other.verify(token.substring(0, token.length() - 8) + "AAAAAAAA")).isNull();
    assertThat(other.issue("alice", 7)).as("without a private key").isNull();
    now = now.plus(TTL);
    assertThat(other.verify(token)).isNull();
  }

  @Test
  void rsa_keys_may_be_in_the_form_of_pkcs_1() throws IOException, GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    var keys = generator.generateKeyPair();
    var secret = PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded()).getPrivateKey();
    var known = SubjectPublicKeyInfo.getInstance(keys.getPublic().getEncoded()).getPublicKeyData();
    var signing = file("private.pem", "RSA PRIVATE KEY", secret.getOctets());
    var verifying = file("public.pem", "RSA PUBLIC KEY", known.getOctets());
    var token = Objects.requireNonNull(tokens("RS256", signing, verifying).issue("alice", 7));
    assertThat(tokens("RS256", "", verifying).verify(token)).isNotNull();
    var damaged = file("damaged.pem", "PUBLIC KEY", new byte[] {0x30, 0});
    assertThatThrownBy(() -> tokens("RS256", "", damaged)).hasMessageContaining("is damaged");
    assertThatThrownBy(() -> tokens("RS256", "", secret())).hasMessageContaining("has no key");
  }

  @Test
  void a_token_proves_its_user_in_one_keyspace_only() throws IOException {
    var ofDefault = tokens("HS256", secret(), "");
    var ofA = ofDefault.ofKeyspace("a");
    var ofB = ofDefault.ofKeyspace("b");
    var token = Objects.requireNonNull(ofA.issue("root", 7));

    assertThat(ofA.verify(token)).isEqualTo(new Principal("root", 7));
    assertThat(ofB.verify(token)).isNull();
    assertThat(ofDefault.verify(token)).isNull();
    assertThat(ofA.verify(Objects.requireNonNull(ofDefault.issue("root", 7)))).isNull();
  }

  private String signed(JWSAlgorithm algorithm, JWTClaimsSet claims) throws Exception {
    var token = new SignedJWT(new JWSHeader(algorithm), claims);
    token.sign(new MACSigner("0123456789".repeat(8)));
    return token.serialize();
  }

  @Test
  void a_token_needs_a_user_a_revision_an_expiry_and_the_configured_algorithm() throws Exception {
    var tokens = tokens("HS256", secret(), "");
    var expiry = Date.from(now.plus(TTL));
    var whole =
        new JWTClaimsSet.Builder()
            .claim("username", "alice")
            .claim("revision", 3)
            .expirationTime(expiry)
            .build();

    assertThat(tokens.verify(signed(JWSAlgorithm.HS256, whole)))
        .isEqualTo(new Principal("alice", 3));
    assertThat(tokens.verify(signed(JWSAlgorithm.HS512, whole))).isNull();
    for (var missing : new String[] {"username", "revision", "exp"}) {
      var part = new JWTClaimsSet.Builder(whole).claim(missing, null).build();
      assertThat(tokens.verify(signed(JWSAlgorithm.HS256, part))).as(missing).isNull();
    }
    var nobody = new JWTClaimsSet.Builder(whole).claim("username", "").build();
    assertThat(tokens.verify(signed(JWSAlgorithm.HS256, nobody))).isNull();
    for (var text :
        new String[] {"", ".", "a.b.c", "eyJhbGciOiJub25lIn0.e30.", "bnVsbA.e30.AAAA"}) {
      assertThat(tokens.verify(text)).isNull();
    }
  }

  @Test
  void a_token_is_not_valid_before_its_time() throws Exception {
    var tokens = tokens("HS256", secret(), "");
    var claims =
        new JWTClaimsSet.Builder()
            .claim("username", "alice")
            .claim("revision", 3)
            .notBeforeTime(Date.from(now.plusSeconds(60)))
            .expirationTime(Date.from(now.plus(TTL)));
    var token = signed(JWSAlgorithm.HS256, claims.build());

    assertThat(tokens.verify(token)).isNull();
    now = now.plusSeconds(60);
    assertThat(tokens.verify(token)).isEqualTo(new Principal("alice", 3));
  }

  @ParameterizedTest
  @CsvSource({"HS256, HmacSHA256", "HS384, HmacSHA384", "HS512, HmacSHA512"})
  void a_secret_of_32_bytes_signs_with_each_hash(String method, String hash) throws Exception {
    var secret = Files.writeString(directory.resolve("short"), "s".repeat(32));
    var tokens = tokens(method, secret.toString(), "");
    var token = Objects.requireNonNull(tokens.issue("alice", 7));
    int dot = token.lastIndexOf('.');
    var mac = Mac.getInstance(hash);
    mac.init(new SecretKeySpec(Files.readAllBytes(secret), hash));

    assertThat(tokens.verify(token)).isEqualTo(new Principal("alice", 7));
    assertThat(Base64.getUrlDecoder().decode(token.substring(dot + 1)))
        .isEqualTo(mac.doFinal(token.substring(0, dot).getBytes(StandardCharsets.US_ASCII)));
    Files.writeString(secret, "s".repeat(31));
    assertThatThrownBy(() -> tokens(method, secret.toString(), ""))
        .hasMessageContaining("32 bytes");
  }

  @ParameterizedTest
  @CsvSource({"ES256, EC", "EdDSA, EC", "EdDSA, Ed448", "RS256, Ed25519"})
  void a_key_that_does_not_fit_is_refused_at_the_start(String method, String kind)
      throws IOException, GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance(kind);
    if (kind.equals("EC")) {
      generator.initialize(new ECGenParameterSpec("secp384r1"));
    }
    var keys = generator.generateKeyPair();
    var signing = file("private.pem", "PRIVATE KEY", keys.getPrivate());
    var verifying = file("public.pem", "PUBLIC KEY", keys.getPublic());

    assertThatThrownBy(() -> tokens(method, signing, verifying))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("does not fit the sign-method " + method);
    assertThatThrownBy(() -> tokens(method, "", verifying)).hasMessageContaining("does not fit");
  }

  @Test
  void missing_keys_and_unknown_algorithms_are_refused_by_name() {
    assertThatThrownBy(() -> tokens("none", "", "")).hasMessageContaining("sign-method");
    assertThatThrownBy(() -> tokens("RS256", "", "")).hasMessageContaining("pub-key");
    assertThatThrownBy(() -> tokens("HS256", "", "")).hasMessageContaining("priv-key");
  }

  @Test
  void a_token_holds_in_one_history_of_one_cluster(@TempDir Path keys) throws IOException {
    var tokens =
        tokens("HS256", Files.writeString(keys.resolve("k"), "s".repeat(32)).toString(), "");
    var scope = new TokenScope(1, 2, 9, now);
    var user = AuthUser.withoutLogins("ann", PasswordHash.NONE, false, List.of(), 1);
    var token =
        Objects.requireNonNull(
            tokens.issue(new UserAccounts.Login(user, 9, new Header(1, 1, 1, 1), scope)));
    assertThat(tokens.verify(token, scope)).isEqualTo(new Principal("ann", 9));
    assertThat(
            List.of(
                new TokenScope(3, 2, 9, now),
                new TokenScope(1, 3, 9, now),
                new TokenScope(1, 2, 8, now)))
        .allMatch(other -> tokens.verify(token, other) == null);

    var withoutIds = Objects.requireNonNull(tokens.issue("ann", 9));
    assertThat(tokens.verify(withoutIds, new TokenScope(1, 1, 9, Instant.MIN))).isNotNull();
    assertThat(tokens.verify(withoutIds, new TokenScope(1, 2, 9, now.plusSeconds(1)))).isNull();
  }

  @Test
  void an_external_token_is_invalid_if_its_revision_is_ahead_of_the_users() throws Exception {
    var tokens = tokens("HS256", secret(), "");
    var claims =
        new JWTClaimsSet.Builder()
            .claim("username", "ann")
            .claim("revision", 9)
            .expirationTime(Date.from(now.plus(TTL.multipliedBy(10))));
    var withoutHistory = signed(JWSAlgorithm.HS256, claims.build());
    var withHistory = signed(JWSAlgorithm.HS256, claims.claim("history", "02").build());

    for (var token : List.of(withoutHistory, withHistory)) {
      assertThat(tokens.verify(token, new TokenScope(1, 2, 9, now))).isNotNull();
      assertThat(tokens.verify(token, new TokenScope(1, 2, 8, now))).isNull();
    }
  }

  @Test
  void a_step_back_revives_no_token() throws IOException {
    var issuer = tokens("HS256", secret(), "");
    var other = tokens("HS256", secret(), "");
    var token = Objects.requireNonNull(issuer.issue("ann", 7));
    assertThat(other.verify(token)).isNotNull();
    nanos += TTL.toNanos();
    now = now.plus(TTL);
    assertThat(other.verify(token)).isNull();
    now = now.minus(TTL);
    assertThat(issuer.verify(token)).isNull();
    assertThat(other.verify(token)).isNull();
    assertThat(other.verify(Objects.requireNonNull(issuer.issue("ann", 7)))).isNotNull();
  }

  @Test
  void a_clock_that_is_ahead_neither_prolongs_nor_ends_a_token() throws IOException {
    var issuer = tokens("HS256", secret(), "");
    var other = tokens("HS256", secret(), "");
    var earlier = Objects.requireNonNull(issuer.issue("ann", 7));
    now = now.plus(Duration.ofDays(30));
    var token = Objects.requireNonNull(issuer.issue("ann", 7));
    assertThat(other.verify(earlier)).isNull();
    now = now.minus(Duration.ofDays(30));
    assertThat(other.verify(earlier)).isNotNull();
    assertThat(other.verify(token)).isNull();
    assertThat(issuer.verify(token)).isNotNull();
    nanos += TTL.toNanos();
    assertThat(issuer.verify(token)).isNull();
  }
}
