package io.concordkv.plugins.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.concordkv.plugin.Authenticator;
import io.concordkv.plugin.LoginVerdict;
import io.concordkv.plugin.PluginSettings;
import java.text.ParseException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Takes the password as an ID token or as an access token in the form of a JWT.
final class OidcAuthenticator implements Authenticator {
  /// The name of a client that does not know the user in its token.
  private static final String ANY_USER = "-";

  private final DefaultJWTProcessor<SecurityContext> tokens = new DefaultJWTProcessor<>();
  private final String userClaim;
  private final String groupsClaim;
  private final boolean trustsEmail;

  OidcAuthenticator(PluginSettings settings, LongSupplier nanos) {
    settings.allowOnly(
        "issuer",
        "audience",
        "user-claim",
        "groups-claim",
        "trust-email",
        "ca-file",
        "token-file",
        "keys-file");
    trustsEmail = settings.isOn("trust-email");
    var issuer = settings.required("issuer").strip();
    userClaim = settings.text("user-claim", "sub");
    groupsClaim = settings.text("groups-claim", "groups");
    var algorithms = new HashSet<>(JWSAlgorithm.Family.RSA);
    algorithms.addAll(List.of(JWSAlgorithm.ES256, JWSAlgorithm.ES384, JWSAlgorithm.ES512));
    tokens.setJWSKeySelector(
        new JWSVerificationKeySelector<>(
            algorithms, new CachedKeys(ProviderKeys.of(settings, issuer), nanos)));
    tokens.setJWSTypeVerifier(
        new DefaultJOSEObjectTypeVerifier<>(
            JOSEObjectType.JWT,
            new JOSEObjectType("at+jwt"),
            new JOSEObjectType("application/at+jwt"),
            null));
    tokens.setJWTClaimsSetVerifier(
        new DefaultJWTClaimsVerifier<>(
            settings.required("audience"),
            new JWTClaimsSet.Builder().issuer(issuer).build(),
            null));
  }

  @Override
  public LoginVerdict authenticate(String name, String secret) throws JOSEException {
    SignedJWT token;
    try {
      token = SignedJWT.parse(secret.strip());
    } catch (ParseException | RuntimeException malformed) {
      // Its message may quote the secret.
      return new LoginVerdict.Refused("the password is not a signed JWT");
    }
    try {
      return verdict(name, tokens.process(token, null));
    } catch (BadJOSEException e) {
      return new LoginVerdict.Refused(String.valueOf(e.getMessage()));
    }
  }

  private LoginVerdict verdict(String name, JWTClaimsSet claims) {
    if (claims.getExpirationTime() == null) {
      return new LoginVerdict.Refused("the token never expires");
    }
    if (!(claim(claims.getClaims(), userClaim) instanceof String user) || user.isEmpty()) {
      return new LoginVerdict.Refused("the token lacks the claim " + userClaim);
    }
    if (!name.equals(ANY_USER) && !name.equals(user)) {
      return new LoginVerdict.Refused("the token belongs to " + user);
    }
    if (userClaim.equals("email")) {
      // Microsoft Entra has only the second claim, and sends it on request.
      var verified = claims.getClaims().getOrDefault("email_verified", claims.getClaim("xms_edov"));
      if (verified == null && !trustsEmail) {
        return new LoginVerdict.Refused(
            "the token has neither email_verified nor xms_edov: let the provider add one, or set trust-email");
      }
      if (verified != null && !isTrue(verified)) {
        return new LoginVerdict.Refused("the provider has not verified the email address");
      }
    }
    if (omitsGroups(claims.getClaims())) {
      return new LoginVerdict.Refused(
          user
              + " has too many groups for a token (overage): let the provider send only those of this application, or use groups-claim: roles");
    }
    Set<String> groups =
        switch (claim(claims.getClaims(), groupsClaim)) {
          case String one -> Set.of(one);
          case List<?> many -> many.stream().map(String::valueOf).collect(Collectors.toSet());
          case null, default -> Set.of();
        };
    return new LoginVerdict.Accepted(user, groups);
  }

  private boolean omitsGroups(Map<String, Object> claims) {
    return claim(claims, groupsClaim) == null
        && (claim(claims, "_claim_names." + groupsClaim) != null
            || (groupsClaim.equals("groups") && isTrue(claims.get("hasgroups"))));
  }

  private static boolean isTrue(@Nullable Object claim) {
    return List.of("true", "1").contains(String.valueOf(claim));
  }

  /// Dots lead into objects, unless they belong to the name of a claim.
  private static @Nullable Object claim(Map<?, ?> claims, String path) {
    for (int dot = path.indexOf('.');
        dot > 0 && !claims.containsKey(path);
        dot = path.indexOf('.', dot + 1)) {
      if (claims.get(path.substring(0, dot)) instanceof Map<?, ?> inner) {
        return claim(inner, path.substring(dot + 1));
      }
    }
    return claims.get(path);
  }
}
