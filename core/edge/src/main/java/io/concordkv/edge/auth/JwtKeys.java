package io.concordkv.edge.auth;

import io.concordkv.tls.TlsException;
import io.concordkv.tls.context.KeyFile;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.params.RSAPrivateCrtKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;
import org.jspecify.annotations.Nullable;

/// The keys for tokens from PEM files. Without a private key, tokens can only be verified.
record JwtKeys(@Nullable PrivateKey signing, PublicKey verifying) {
  /// @param privateFile the file of the private key, or empty if there is none
  /// @param publicFile the file of the public key, or empty if that follows from the private one
  /// @throws IllegalArgumentException if there is no usable key
  static JwtKeys read(String privateFile, String publicFile) {
    var signing = privateFile.isEmpty() ? null : parse(privateFile);
    var verifying = publicFile.isEmpty() ? null : parse(publicFile).verifying;
    if (signing != null && signing.signing == null) {
      throw new IllegalArgumentException("priv-key: " + privateFile + " has no private key");
    }
    var derived = signing == null ? null : signing.verifying;
    if (verifying != null && derived != null && !verifying.equals(derived)) {
      throw new IllegalArgumentException("priv-key and pub-key do not belong together");
    }
    var known = verifying == null ? derived : verifying;
    if (known == null) {
      throw new IllegalArgumentException("pub-key, the file of the public key, is required");
    }
    return new JwtKeys(signing == null ? null : signing.signing, known);
  }

  private record Parsed(@Nullable PrivateKey signing, @Nullable PublicKey verifying) {}

  private static Parsed parse(String file) {
    try {
      var keys = KeyFile.read(file);
      var signing = keys.privateKey();
      return new Parsed(signing, signing == null ? keys.publicKey() : publicKeyOf(signing));
    } catch (TlsException | IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException(
          "cannot use the key in " + file + ": " + e.getMessage(), e);
    }
  }

  /// Returns the public key that follows from a private one, or null if its kind is unknown.
  private static @Nullable PublicKey publicKeyOf(PrivateKey signing)
      throws IOException, GeneralSecurityException {
    var info = PrivateKeyInfo.getInstance(signing.getEncoded());
    var derived =
        switch (PrivateKeyFactory.createKey(info)) {
          case RSAPrivateCrtKeyParameters key ->
              new RSAKeyParameters(false, key.getModulus(), key.getPublicExponent());
          case ECPrivateKeyParameters key ->
              new ECPublicKeyParameters(
                  key.getParameters().getG().multiply(key.getD()), key.getParameters());
          case Ed25519PrivateKeyParameters key -> key.generatePublicKey();
          default -> null;
        };
    if (derived == null) {
      return null;
    }
    var bits = SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(derived).getPublicKeyData();
    var encoded = new SubjectPublicKeyInfo(info.getPrivateKeyAlgorithm(), bits).getEncoded();
    return KeyFactory.getInstance(signing.getAlgorithm())
        .generatePublic(new X509EncodedKeySpec(encoded));
  }
}
