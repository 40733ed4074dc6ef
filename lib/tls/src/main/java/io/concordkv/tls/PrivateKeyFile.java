package io.concordkv.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/// Reads the first private key of a PEM file: PKCS#8, PKCS#1 (RSA) or SEC 1 (EC). The content
/// decides, not the name of the block, as in Go.
final class PrivateKeyFile {
  /// Ed25519 and Ed448, from RFC 8410.
  private static final List<String> EDWARDS_CURVES = List.of("1.3.101.112", "1.3.101.113");

  private PrivateKeyFile() {}

  /// @throws TlsException if the file has no usable key
  static PrivateKey parse(PemFile file) {
    var block = file.blocks().stream().filter(PemFile.Block::isKey).findFirst();
    if (block.isEmpty()) {
      throw new TlsException(
          "%s has no private key (-----BEGIN PRIVATE KEY-----): %s"
              .formatted(file.path(), file.found()));
    }
    if (block.get().encrypted()) {
      throw new TlsException(
          ("the private key in %1$s is encrypted, and a server cannot ask for its password. Decrypt"
                  + " it: openssl pkey -in %1$s -out NEWFILE")
              .formatted(file.path()));
    }
    try {
      var info = info(block.get().der());
      return KeyFactory.getInstance(algorithm(info.getPrivateKeyAlgorithm().getAlgorithm()))
          .generatePrivate(new PKCS8EncodedKeySpec(info.getEncoded(ASN1Encoding.DER)));
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      throw new TlsException(
          "the private key in %s is damaged or of an unsupported kind (%s). RSA, EC (P-256, P-384, P-521) and Ed25519 work"
              .formatted(file.path(), e.getMessage()),
          e);
    }
  }

  private static PrivateKeyInfo info(byte[] der) throws IOException {
    for (Form form : List.<Form>of(PrivateKeyInfo::getInstance, PrivateKeyFile::rsa)) {
      try {
        return form.parse(der);
      } catch (IllegalArgumentException | ClassCastException | IllegalStateException e) {
        // The next form follows.
      }
    }
    return ec(der);
  }

  private interface Form {
    PrivateKeyInfo parse(byte[] der) throws IOException;
  }

  private static PrivateKeyInfo rsa(byte[] der) throws IOException {
    var algorithm = new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE);
    return new PrivateKeyInfo(algorithm, RSAPrivateKey.getInstance(der));
  }

  private static PrivateKeyInfo ec(byte[] der) throws IOException {
    var key = ECPrivateKey.getInstance(der);
    var curve = key.getParametersObject();
    if (curve == null) {
      throw new IOException("its curve is missing");
    }
    return new PrivateKeyInfo(
        new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, curve), key);
  }

  /// Returns the name of the `KeyFactory` for a kind of keys.
  static String algorithm(ASN1ObjectIdentifier id) {
    if (id.equals(X9ObjectIdentifiers.id_ecPublicKey)) {
      return "EC";
    } else if (id.equals(PKCSObjectIdentifiers.id_RSASSA_PSS)) {
      return "RSASSA-PSS";
    } else if (EDWARDS_CURVES.contains(id.getId())) {
      return "EdDSA";
    }
    return "RSA";
  }
}
