package io.concordkv.edge.auth;

import com.nimbusds.jwt.SignedJWT;
import io.concordkv.node.auth.AuthChange;
import java.text.ParseException;
import java.util.LinkedHashMap;
import java.util.UUID;

/// Tells when an identity provider issued its tokens. Any thread may call it.
final class TokenAges {
  private static final int MAX_REMEMBERED = 10_000;

  /// The first use of tokens without a time, or with one of a clock that is ahead, by their hash.
  private final LinkedHashMap<UUID, Long> firstUse = new LinkedHashMap<>();

  /// Returns [AuthChange.Enroll#PRESENT] for a secret that is no JWT.
  synchronized long issuedMillis(String secret, long nowMillis) {
    SignedJWT token;
    long claimed;
    try {
      token = SignedJWT.parse(secret.strip());
      var issued = token.getJWTClaimsSet().getIssueTime();
      claimed = issued == null ? nowMillis : Math.max(0, issued.toInstant().toEpochMilli());
    } catch (ParseException | RuntimeException noToken) {
      return AuthChange.Enroll.PRESENT;
    }
    var hash = UUID.nameUUIDFromBytes(token.getSignature().decode());
    if (claimed >= nowMillis) {
      firstUse.putIfAbsent(hash, nowMillis);
    }
    if (firstUse.size() > MAX_REMEMBERED) {
      firstUse.pollFirstEntry();
    }
    return firstUse.getOrDefault(hash, claimed);
  }
}
