package io.concordkv.tls.context;

import io.concordkv.tls.TlsException;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;

/// Reads the first private key of a PEM file: PKCS#8, PKCS#1 (RSA) or SEC 1 (EC). The content
/// decides, not the name of the block, as in Go.
final class PrivateKeyFile {
  static final Der RSA = Der.hex(Der.OID, "2a864886f70d010101");
  private static final Der RSA_PSS = Der.hex(Der.OID, "2a864886f70d01010a");
  private static final Der EC = Der.hex(Der.OID, "2a8648ce3d0201");
  private static final Der ED25519 = Der.hex(Der.OID, "2b6570");
  private static final Der ED448 = Der.hex(Der.OID, "2b6571");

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
      return decode(block.get().der());
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      throw new TlsException(
          "the private key in %s is damaged or of an unsupported kind (%s). Use RSA, EC (P-256, P-384, P-521) or Ed25519"
              .formatted(file.path(), e.getMessage()),
          e);
    }
  }

  private static PrivateKey decode(byte[] der) throws GeneralSecurityException, IOException {
    try {
      var info = pkcs8(Der.parse(der));
      var id = info.parts(Der.SEQUENCE).get(1).parts(Der.SEQUENCE);
      Der.expect(!id.isEmpty());
      return KeyFactory.getInstance(algorithm(id.get(0).encoded()))
          .generatePrivate(new PKCS8EncodedKeySpec(info.encoded()));
    } catch (Der.Mismatch | GeneralSecurityException unusual) {
      return UnusualEncodings.privateKey(der);
    }
  }

  /// Returns the key in the only form that the JDK reads. The second field tells the forms apart.
  private static Der pkcs8(Der key) throws Der.Mismatch {
    var fields = key.parts(Der.SEQUENCE);
    Der.expect(fields.size() >= 3);
    return switch (fields.get(1).tag) {
      case Der.INTEGER -> wrap(key, RSA, Der.of(Der.NULL));
      case Der.OCTET_STRING -> wrap(key, EC, Der.parse(fields.get(2).content(Der.EXPLICIT)));
      default -> key;
    };
  }

  private static Der wrap(Der key, Der algorithm, Der parameters) {
    return Der.of(
        Der.SEQUENCE,
        Der.integer(BigInteger.ZERO),
        Der.of(Der.SEQUENCE, algorithm, parameters),
        new Der(Der.OCTET_STRING, key.encoded()));
  }

  /// Returns the name of the `KeyFactory` for the encoded identifier of an algorithm.
  static String algorithm(byte[] id) {
    if (Arrays.equals(id, EC.encoded())) {
      return "EC";
    } else if (Arrays.equals(id, RSA_PSS.encoded())) {
      return "RSASSA-PSS";
    } else if (Arrays.equals(id, ED25519.encoded()) || Arrays.equals(id, ED448.encoded())) {
      return "EdDSA";
    }
    return "RSA";
  }
}
