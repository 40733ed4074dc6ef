package io.concordkv.edge.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.MACVerifier;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.factories.DefaultJWSVerifierFactory;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.base.real.RealEnv;
import io.concordkv.node.access.TokenScope;
import io.concordkv.node.access.TokenVerifier;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.auth.UserSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.EdECPrivateKey;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Signed tokens (JWT) with the claims of etcd: `username`, `revision` and `exp`. Only the
/// configured algorithm is accepted, and each token must expire.
///
/// Tokens for users of a keyspace beside the default one also have the claims `keyspace` and
/// `keyspace_id`. All keyspaces have the same keys, so without these claims a user could act as the
/// user of the same name in another keyspace.
///
/// The claims `founding` and `history` bind a token to its [TokenScope]. Each token is invalid
/// while its `revision` is ahead of the users, as after a restore: no new password could end it.
///
/// A step of the wall clock must not prolong a token. So the claim `deadline` has the expiry of a
/// login on the monotonic clock of the process in the claim `process`. Other tokens get such a
/// deadline at their first use.
///
/// Verified tokens are remembered, so that a signature is checked once. [#verify] belongs to the
/// loop of the node.
public final class JwtTokens implements TokenVerifier {
  private static final int MAX_REMEMBERED = 10_000;

  /// Longer tokens are verified at each use. A client can lengthen one with ignored characters.
  private static final int MAX_REMEMBERED_CHARS = 2048;

  private static final int MIN_SECRET_BYTES = 32;

  /// Nimbus demands this length for HS512. No hash has a shorter block.
  private static final int PADDED_SECRET_BYTES = 64;

  private static final String KEYSPACE = "keyspace";
  private static final String KEYSPACE_ID = "keyspace_id";
  private static final String FOUNDING = "founding";
  private static final String HISTORY = "history";
  private static final String PROCESS = "process";
  private static final String DEADLINE = "deadline";

  private final JWSAlgorithm algorithm;
  private final @Nullable JWSSigner signer;
  private final JWSVerifier verifier;
  private final Duration ttl;
  private final InstantSource clock;
  private final LongSupplier uptimeMillis;
  private final String process;
  private final TokenKeyspace keyspace;

  private record Verified(
      Principal user,
      Instant start,
      Instant expiry,
      long deadlineMillis,
      Predicate<TokenScope> belongs) {}

  private final LinkedHashMap<String, Verified> remembered =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Verified> eldest) {
          return size() > MAX_REMEMBERED;
        }
      };

  /// @param method name of the algorithm, such as `RS256`
  /// @param privateFile the file of the signing key, or of the secret for `HS…`. If it is empty,
  ///   tokens can only be verified
  /// @param publicFile the file of the verifying key, or empty if that follows from the private one
  /// @throws IllegalArgumentException if the keys do not fit
  public JwtTokens(
      String method, String privateFile, String publicFile, Duration ttl, InstantSource clock) {
    this(method, privateFile, publicFile, ttl, clock, System::nanoTime);
  }

  JwtTokens(
      String method,
      String privateFile,
      String publicFile,
      Duration ttl,
      InstantSource clock,
      LongSupplier nanos) {
    long startNanos = nanos.getAsLong();
    uptimeMillis = () -> (nanos.getAsLong() - startNanos) / 1_000_000;
    process = HexFormat.of().formatHex(RealEnv.randomBytes(Long.BYTES));
    this.ttl = ttl;
    this.clock = clock;
    keyspace = TokenKeyspace.named("");
    algorithm = new JWSAlgorithm(method);
    try {
      if (JWSAlgorithm.Family.HMAC_SHA.contains(algorithm)) {
        var secret = secret(privateFile);
        signer = new MACSigner(secret);
        verifier = new MACVerifier(secret);
      } else if (!JWSAlgorithm.Family.SIGNATURE.contains(algorithm)
          || algorithm.equals(JWSAlgorithm.ES256K)) {
        throw new IllegalArgumentException(
            "sign-method must be RS256, PS256, ES256, HS256, their forms with 384 or 512, or"
                + " EdDSA");
      } else {
        var keys = JwtKeys.read(privateFile, publicFile);
        verifier =
            algorithm.equals(JWSAlgorithm.EdDSA)
                ? new Ed25519Jws(keys)
                : new DefaultJWSVerifierFactory()
                    .createJWSVerifier(new JWSHeader(algorithm), keys.verifying());
        signer =
            switch (keys.signing()) {
              case null -> null;
              case EdECPrivateKey _ -> new Ed25519Jws(keys);
              case ECPrivateKey key -> new ECDSASigner(key);
              case java.security.PrivateKey key -> new RSASSASigner(key);
            };
      }
      tryKeys();
    } catch (JOSEException e) {
      throw new IllegalArgumentException(
          "the key does not fit the sign-method " + method + ": " + e.getMessage(), e);
    }
  }

  /// Nimbus checks some properties of a key only at its use, which would be the first login.
  private void tryKeys() throws JOSEException {
    if (!verifier.supportedJWSAlgorithms().contains(algorithm)) {
      throw new JOSEException("it is for " + verifier.supportedJWSAlgorithms());
    }
    if (signer != null) {
      var token = new SignedJWT(new JWSHeader(algorithm), new JWTClaimsSet.Builder().build());
      token.sign(signer);
      if (!token.verify(verifier)) {
        throw new JOSEException("its signatures are invalid");
      }
    }
  }

  private JwtTokens(JwtTokens others, TokenKeyspace keyspace) {
    algorithm = others.algorithm;
    signer = others.signer;
    verifier = others.verifier;
    ttl = others.ttl;
    clock = others.clock;
    uptimeMillis = others.uptimeMillis;
    process = others.process;
    this.keyspace = keyspace;
  }

  /// Returns the tokens for users of another keyspace, with the same keys.
  public JwtTokens ofKeyspace(TokenKeyspace other) {
    return new JwtTokens(this, other);
  }

  /// Returns the tokens for users of another keyspace, which they identify by its name alone.
  public JwtTokens ofKeyspace(String name) {
    return ofKeyspace(TokenKeyspace.named(name));
  }

  private static byte[] secret(String file) {
    if (file.isEmpty()) {
      throw new IllegalArgumentException("priv-key, the file of the secret, is required");
    }
    try {
      var secret = Files.readAllBytes(Path.of(file));
      if (secret.length < MIN_SECRET_BYTES) {
        throw new IllegalArgumentException(
            "the secret in %s needs at least %d bytes: make one with  openssl rand -hex 32"
                .formatted(file, MIN_SECRET_BYTES));
      }
      // HMAC pads its key with zeros to the block of the hash, so the signatures stay the same.
      return Arrays.copyOf(secret, Math.max(secret.length, PADDED_SECRET_BYTES));
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot read the secret in " + file + ": " + e, e);
    }
  }

  /// Returns a token for a user who has logged in, or null without a private key.
  public @Nullable String issue(String user, long revision) {
    return issue(user, revision, ttl);
  }

  /// Returns a token that is valid for at most `limit`, or null without a private key.
  public @Nullable String issue(String user, long revision, Duration limit) {
    return issue(user, revision, limit, new JWTClaimsSet.Builder());
  }

  /// Returns the token of a login, which ends with its scope; null without a private key.
  public @Nullable String issue(UserAccounts.Login login) {
    return issue(
        login.user().name(),
        login.revision(),
        login.user().isExternal() ? UserSessions.EXTERNAL_LIFETIME : ttl,
        new JWTClaimsSet.Builder()
            .claim(FOUNDING, HistoryIds.text(login.scope().founding()))
            .claim(HISTORY, HistoryIds.text(login.scope().history())));
  }

  private @Nullable String issue(
      String user, long revision, Duration limit, JWTClaimsSet.Builder claims) {
    if (signer == null) {
      return null;
    }
    var now = clock.instant();
    var lifetime = limit.compareTo(ttl) < 0 ? limit : ttl;
    claims
        .claim("username", user)
        .claim("revision", revision)
        .issueTime(Date.from(now))
        .expirationTime(Date.from(now.plus(lifetime)))
        .claim(PROCESS, process)
        .claim(DEADLINE, uptimeMillis.getAsLong() + lifetime.toMillis());
    if (!keyspace.name().isEmpty()) {
      claims.claim(KEYSPACE, keyspace.name());
    }
    if (keyspace.id() != TokenKeyspace.NO_ID) {
      claims.claim(KEYSPACE_ID, keyspace.id());
    }
    var token = new SignedJWT(new JWSHeader(algorithm), claims.build());
    try {
      token.sign(signer);
    } catch (JOSEException e) {
      throw new IllegalStateException("the key cannot sign", e);
    }
    return token.serialize();
  }

  @Override
  public @Nullable Principal verify(String token) {
    var known = find(token);
    return known == null ? null : known.user;
  }

  @Override
  public @Nullable Principal verify(String token, TokenScope scope) {
    var known = find(token);
    return known != null && known.belongs.test(scope) ? known.user : null;
  }

  private @Nullable Verified find(String token) {
    var cached = remembered.get(token);
    var known = cached == null ? parse(token) : cached;
    var now = clock.instant();
    // An expired token stays remembered, so that it gets no second deadline.
    if (known == null
        || now.isBefore(known.start)
        || !now.isBefore(known.expiry)
        || uptimeMillis.getAsLong() >= known.deadlineMillis) {
      return null;
    } else if (cached == null && token.length() <= MAX_REMEMBERED_CHARS) {
      remembered.put(token, known);
    }
    return known;
  }

  private @Nullable Verified parse(String text) {
    try {
      var token = SignedJWT.parse(text);
      if (!token.getHeader().getAlgorithm().equals(algorithm) || !token.verify(verifier)) {
        return null;
      }
      var claims = token.getJWTClaimsSet();
      var user = claims.getStringClaim("username");
      var revision = claims.getLongClaim("revision");
      var start = claims.getNotBeforeTime();
      var expiry = claims.getExpirationTime();
      if (user == null || user.isEmpty() || revision == null || revision <= 0 || expiry == null) {
        return null;
      }
      var from = start == null ? Instant.MIN : start.toInstant();
      long deadline = uptimeMillis.getAsLong() + expiry.toInstant().toEpochMilli() - clock.millis();
      if (process.equals(claims.getClaim(PROCESS))) {
        deadline = claims.getLongClaim(DEADLINE);
      } else if (start == null
          && claims.getClaim(DEADLINE) != null
          && claims.getIssueTime() != null) {
        // Another member's clock may be ahead by one lifetime, as it may be behind.
        var issued = claims.getIssueTime().toInstant();
        var lifetime = Duration.between(issued, expiry.toInstant());
        from = issued.minus(lifetime);
        deadline = Math.min(deadline, uptimeMillis.getAsLong() + lifetime.toMillis());
      }
      return isForKeyspace(claims, expiry.toInstant())
          ? new Verified(
              new Principal(user, revision),
              from,
              expiry.toInstant(),
              deadline,
              scopeOf(claims).and(scope -> revision <= scope.revision()))
          : null;
    } catch (ParseException | JOSEException | RuntimeException malformed) {
      // Nimbus throws unchecked exceptions, too, as for the header `null`.
      return null;
    }
  }

  private Predicate<TokenScope> scopeOf(JWTClaimsSet claims) throws ParseException {
    if (claims.getClaim(HISTORY) == null) {
      // This cluster issued no token without a history for longer than `ttl`. Those of other
      // issuers stay valid.
      var issued = claims.getIssueTime() == null ? Instant.MIN : claims.getIssueTime().toInstant();
      var latest =
          Collections.max(List.of(issued, claims.getExpirationTime().toInstant().minus(ttl)));
      return scope -> !latest.isBefore(scope.since());
    }
    long history = HexFormat.fromHexDigitsToLong(claims.getStringClaim(HISTORY));
    if (claims.getClaim(FOUNDING) == null) {
      return scope -> scope.history() == history;
    }
    long founding = HexFormat.fromHexDigitsToLong(claims.getStringClaim(FOUNDING));
    return scope -> scope.history() == history && scope.founding() == founding;
  }

  private boolean isForKeyspace(JWTClaimsSet claims, Instant expiry) throws ParseException {
    if (!keyspace.name().equals(Objects.requireNonNullElse(claims.getStringClaim(KEYSPACE), ""))) {
      return false;
    }
    var id = claims.getLongClaim(KEYSPACE_ID);
    if (id != null) {
      return id == keyspace.id();
    }
    var issued = claims.getIssueTime();
    return !(issued == null ? expiry.minus(ttl) : issued.toInstant())
        .isBefore(keyspace.namedSince());
  }
}
