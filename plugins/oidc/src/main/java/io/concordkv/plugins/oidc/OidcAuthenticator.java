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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Takes the password as an ID token or as an access token in the form of a JWT.
final class OidcAuthenticator implements Authenticator {
  /// The name of a client that does not know the user in its token.
  private static final String ANY_USER = "-";

  private final DefaultJWTProcessor<SecurityContext> tokens = new DefaultJWTProcessor<>();
  private final String userClaim;
  private final String groupsClaim;

  OidcAuthenticator(PluginSettings settings) {
    settings.allowOnly("issuer", "audience", "user-claim", "groups-claim", "ca-file");
    var issuer = settings.required("issuer").strip();
    userClaim = settings.text("user-claim", "sub");
    groupsClaim = settings.text("groups-claim", "groups");
    var algorithms = new HashSet<>(JWSAlgorithm.Family.RSA);
    algorithms.addAll(List.of(JWSAlgorithm.ES256, JWSAlgorithm.ES384, JWSAlgorithm.ES512));
    tokens.setJWSKeySelector(
        new JWSVerificationKeySelector<>(
            algorithms, ProviderKeys.of(issuer, settings.trusting("ca-file"))));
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
      return new LoginVerdict.Refused("the password is no signed JWT");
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
    if (userClaim.equals("email")
        && !String.valueOf(claims.getClaim("email_verified")).equals("true")) {
      return new LoginVerdict.Refused("the provider has not verified the email address");
    }
    Set<String> groups =
        switch (claim(claims.getClaims(), groupsClaim)) {
          case String one -> Set.of(one);
          case List<?> many -> many.stream().map(String::valueOf).collect(Collectors.toSet());
          case null, default -> Set.of();
        };
    return new LoginVerdict.Accepted(user, groups);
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
