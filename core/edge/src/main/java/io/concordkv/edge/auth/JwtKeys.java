package io.concordkv.edge.auth;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.PublicKey;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.params.RSAPrivateCrtKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.jspecify.annotations.Nullable;

/// The keys for tokens from PEM files. Without a private key, tokens can only be verified.
record JwtKeys(@Nullable PrivateKey signing, PublicKey verifying) {
  private static final JcaPEMKeyConverter CONVERTER = new JcaPEMKeyConverter();

  /// @param privateFile empty: none
  /// @param publicFile empty: the public key follows from the private one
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
    try (var parser = new PEMParser(new StringReader(Files.readString(Path.of(file))))) {
      for (var item = parser.readObject(); item != null; item = parser.readObject()) {
        switch (item) {
          case PEMKeyPair pair -> {
            return pair(pair.getPrivateKeyInfo());
          }
          case PrivateKeyInfo info -> {
            return pair(info);
          }
          case SubjectPublicKeyInfo info -> {
            return new Parsed(null, CONVERTER.getPublicKey(info));
          }
          case X509CertificateHolder certificate -> {
            return new Parsed(null, CONVERTER.getPublicKey(certificate.getSubjectPublicKeyInfo()));
          }
          default -> {
            // Parameters of a curve may precede its key.
          }
        }
      }
      throw new IllegalArgumentException(file + " has no key in PEM form");
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot read the key in " + file + ": " + e, e);
    }
  }

  /// Returns a private key with the public one that follows from it, if its kind is known.
  private static Parsed pair(PrivateKeyInfo info) throws IOException {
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
      return new Parsed(CONVERTER.getPrivateKey(info), null);
    }
    var bits = SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(derived).getPublicKeyData();
    return new Parsed(
        CONVERTER.getPrivateKey(info),
        CONVERTER.getPublicKey(new SubjectPublicKeyInfo(info.getPrivateKeyAlgorithm(), bits)));
  }
}
