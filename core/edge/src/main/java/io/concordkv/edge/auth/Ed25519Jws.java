package io.concordkv.edge.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.impl.BaseJWSProvider;
import com.nimbusds.jose.util.Base64URL;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.interfaces.EdECKey;
import java.util.Set;

/// Signatures of the algorithm `EdDSA` by the Java platform.
final class Ed25519Jws extends BaseJWSProvider implements JWSSigner, JWSVerifier {
  private final JwtKeys keys;

  Ed25519Jws(JwtKeys keys) throws JOSEException {
    super(Set.of(JWSAlgorithm.EdDSA));
    if (!(keys.verifying() instanceof EdECKey key && key.getParams().getName().equals("Ed25519"))) {
      throw new JOSEException("it is not an Ed25519 key");
    }
    this.keys = keys;
  }

  @Override
  public Base64URL sign(JWSHeader header, byte[] content) throws JOSEException {
    try {
      var signature = Signature.getInstance("Ed25519");
      signature.initSign(keys.signing());
      signature.update(content);
      return Base64URL.encode(signature.sign());
    } catch (GeneralSecurityException e) {
      throw new JOSEException(e.getMessage(), e);
    }
  }

  @Override
  public boolean verify(JWSHeader header, byte[] content, Base64URL signed) throws JOSEException {
    try {
      var signature = Signature.getInstance("Ed25519");
      signature.initVerify(keys.verifying());
      signature.update(content);
      return signature.verify(signed.decode());
    } catch (GeneralSecurityException malformed) {
      return false;
    }
  }
}
