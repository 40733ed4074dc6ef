package io.concordkv.tls.context;

import io.concordkv.tls.TlsException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import org.jspecify.annotations.Nullable;

/// The key in a PEM file: its private key, or else its public key or that of its first certificate.
/// Exactly one component is not null.
public record KeyFile(@Nullable PrivateKey privateKey, @Nullable PublicKey publicKey) {
  /// @throws TlsException if the file has no usable key
  public static KeyFile read(String path) {
    var file = PemFile.read(path);
    var blocks = file.blocks();
    if (blocks.stream().anyMatch(PemFile.Block::isKey)) {
      return new KeyFile(PrivateKeyFile.parse(file), null);
    }
    for (var block : blocks) {
      if (block.isCertificate()) {
        return new KeyFile(null, CertificateFile.parse(file).get(0).getPublicKey());
      } else if (block.type().endsWith("PUBLIC KEY")) {
        return new KeyFile(null, publicKey(path, block));
      }
    }
    throw new TlsException(path + " has no key: " + file.found());
  }

  private static PublicKey publicKey(String path, PemFile.Block block) {
    try {
      var info = block.type().startsWith("RSA") ? ofPkcs1(block.der()) : Der.parse(block.der());
      var parts = info.parts(Der.SEQUENCE);
      Der.expect(!parts.isEmpty() && !parts.get(0).parts(Der.SEQUENCE).isEmpty());
      var algorithm = parts.get(0).parts(Der.SEQUENCE).get(0);
      return KeyFactory.getInstance(PrivateKeyFile.algorithm(algorithm.encoded()))
          .generatePublic(new X509EncodedKeySpec(info.encoded()));
    } catch (Der.Mismatch | GeneralSecurityException e) {
      throw new TlsException(
          "the public key in " + path + " is damaged or of an unsupported kind", e);
    }
  }

  /// Wraps an RSA key in the form that the JDK reads. A bit string starts with its unused bits.
  private static Der ofPkcs1(byte[] key) {
    var bits = new byte[key.length + 1];
    System.arraycopy(key, 0, bits, 1, key.length);
    return Der.of(
        Der.SEQUENCE,
        Der.of(Der.SEQUENCE, PrivateKeyFile.RSA, Der.of(Der.NULL)),
        new Der(Der.BIT_STRING, bits));
  }
}
