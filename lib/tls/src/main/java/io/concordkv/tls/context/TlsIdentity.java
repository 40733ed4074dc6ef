package io.concordkv.tls.context;

import io.concordkv.tls.TlsException;
import java.math.BigInteger;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.interfaces.RSAPublicKey;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/// The certificate chain and key that one side presents.
///
/// A client presents its certificate also if the server lists other authorities, as Go does: the
/// server decides.
final class TlsIdentity extends X509ExtendedKeyManager {
  private static final String ALIAS = "own";

  private final List<X509Certificate> chain;
  private final PrivateKey key;

  private TlsIdentity(List<X509Certificate> chain, PrivateKey key) {
    this.chain = chain;
    this.key = key;
  }

  /// @throws TlsException if the key does not belong to the first certificate
  static TlsIdentity of(PemFile certificates, PemFile keys) {
    var chain = CertificateFile.parse(certificates);
    var key = PrivateKeyFile.parse(keys);
    if (!belongs(key, chain.getFirst())) {
      if (key.getAlgorithm().equals("EC") && !canSign(key)) {
        throw new TlsException(
            "the private key in %s has an unsupported curve: use P-256, P-384, P-521, Ed25519 or RSA"
                .formatted(keys.path()));
      }
      boolean order = chain.stream().anyMatch(each -> belongs(key, each));
      throw new TlsException(
          "the private key in %s does not belong to the first certificate in %s, %s: %s"
              .formatted(
                  keys.path(),
                  certificates.path(),
                  CertificateNames.describe(chain.getFirst()),
                  order
                      ? "move its own certificate to the top of the file"
                      : "use the key that the certificate was requested with"));
    }
    return new TlsIdentity(chain, key);
  }

  static TlsIdentity of(IssuedCertificate issued) {
    return new TlsIdentity(List.of(issued.certificate()), issued.keys().getPrivate());
  }

  /// Java reads keys of more curves than it can sign with, such as secp256k1.
  private static boolean canSign(PrivateKey ecKey) {
    try {
      var signature = Signature.getInstance("SHA256withECDSA");
      signature.initSign(ecKey);
      return signature.sign().length > 0;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private static boolean belongs(PrivateKey key, X509Certificate certificate) {
    if (key instanceof RSAPrivateCrtKey own
        && certificate.getPublicKey() instanceof RSAPublicKey shown
        && isPair(own, shown)) {
      return true;
    }
    var algorithm =
        switch (key.getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA" -> "SHA256withRSA";
          default -> key.getAlgorithm();
        };
    try {
      var signature = Signature.getInstance(algorithm);
      var text = new byte[] {1, 2, 3};
      signature.initSign(key);
      signature.update(text);
      var signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(text);
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /// Checks the numbers that a signature uses (RFC 8017, section 3.2). In a new JVM, the signature
  /// itself would take 100 ms.
  private static boolean isPair(RSAPrivateCrtKey key, RSAPublicKey shown) {
    var p = key.getPrimeP();
    var q = key.getPrimeQ();
    var exponent = shown.getPublicExponent();
    return key.getAlgorithm().equals("RSA")
        && shown.getAlgorithm().equals("RSA")
        && key.getModulus().equals(shown.getModulus())
        && key.getPublicExponent().equals(exponent)
        && p.multiply(q).equals(key.getModulus())
        && areInverse(exponent, key.getPrimeExponentP(), p.subtract(BigInteger.ONE))
        && areInverse(exponent, key.getPrimeExponentQ(), q.subtract(BigInteger.ONE))
        && areInverse(q, key.getCrtCoefficient(), p);
  }

  private static boolean areInverse(BigInteger a, BigInteger b, BigInteger modulus) {
    return modulus.signum() > 0 && a.multiply(b).mod(modulus).equals(BigInteger.ONE);
  }

  X509Certificate certificate() {
    return chain.getFirst();
  }

  private @Nullable String alias(String... keyTypes) {
    for (var type : keyTypes) {
      if (type.equals(key.getAlgorithm()) || type.startsWith(key.getAlgorithm() + "_")) {
        return ALIAS;
      }
    }
    return null;
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
    return alias(keyType);
  }

  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, SSLEngine engine) {
    return alias(keyTypes);
  }

  @Override
  public @Nullable String chooseServerAlias(
      String keyType, Principal @Nullable [] issuers, Socket socket) {
    return alias(keyType);
  }

  @Override
  public @Nullable String chooseClientAlias(
      String[] keyTypes, Principal @Nullable [] issuers, Socket socket) {
    return alias(keyTypes);
  }

  @Override
  public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
    return alias(keyType) == null ? null : new String[] {ALIAS};
  }

  @Override
  public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
    return getClientAliases(keyType, issuers);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return chain.toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return key;
  }
}
