package io.concordkv.tls.context;

import java.math.BigInteger;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The extensions that each handshake checks (RFC 5280, section 4.2.1).
///
/// The getters of the JDK do not fit: they return null for an unreadable extension, which would
/// lift its limits. [Der] reads the usual forms. All others go to [UnusualEncodings], which rejects
/// them or gives their distinguished encoding.
enum CertificateExtension {
  KEY_USAGE(15),
  ALTERNATIVE_NAMES(17),
  BASIC_CONSTRAINTS(19),
  EXTENDED_KEY_USAGE(37);

  // The tags of alternative names.
  static final int HOST_NAME = 0x82;
  static final int IP_ADDRESS = 0x87;
  private static final int MAIL_ADDRESS = 0x81;
  private static final int URI = 0x86;

  // The extended key usages.
  static final Der SERVER_AUTH = Der.hex(Der.OID, "2b06010505070301");
  static final Der CLIENT_AUTH = Der.hex(Der.OID, "2b06010505070302");
  static final Der ANY_USAGE = Der.hex(Der.OID, "551d2500");

  /// The bit `keyCertSign` in the first byte of the key usages, from the right.
  private static final int SIGNS_CERTIFICATES = 2;

  /// @param pathLength the limit of authorities below this one, or null if there is no limit
  record BasicConstraints(boolean authority, @Nullable BigInteger pathLength) {}

  private interface Decoder<T> {
    T decode(Der value) throws Der.Mismatch;
  }

  /// The last number of the identifier, below 2.5.29.
  private final int number;

  CertificateExtension(int number) {
    this.number = number;
  }

  /// Returns this extension for a new certificate.
  Der with(boolean critical, Der value) {
    var id = new Der(Der.OID, new byte[] {0x55, 0x1D, (byte) number});
    var content = new Der(Der.OCTET_STRING, value.encoded());
    return critical
        ? Der.of(Der.SEQUENCE, id, Der.hex(Der.BOOLEAN, "ff"), content)
        : Der.of(Der.SEQUENCE, id, content);
  }

  /// Returns the alternative names or the extended key usages; none without the extension.
  List<Der> items(X509Certificate certificate) throws CertificateException {
    var items = read(certificate, value -> value.parts(Der.SEQUENCE));
    return items == null ? List.of() : items;
  }

  /// Returns null without the extension.
  static @Nullable BasicConstraints basicConstraints(X509Certificate certificate)
      throws CertificateException {
    return BASIC_CONSTRAINTS.read(
        certificate,
        value -> {
          boolean authority = false;
          BigInteger pathLength = null;
          for (var part : value.parts(Der.SEQUENCE)) {
            if (part.tag == Der.BOOLEAN) {
              authority = part.content(Der.BOOLEAN)[0] != 0;
            } else {
              pathLength = new BigInteger(part.content(Der.INTEGER));
            }
          }
          return new BasicConstraints(authority, pathLength);
        });
  }

  /// Whether the certificate has no key usages, or the one for signing certificates.
  static boolean maySignCertificates(X509Certificate certificate) throws CertificateException {
    var bits = KEY_USAGE.read(certificate, value -> value.content(Der.BIT_STRING));
    if (bits == null) {
      return true;
    }
    // The first byte counts the unused bits of the last one.
    boolean present = bits.length > 2 || (bits.length == 2 && bits[0] <= SIGNS_CERTIFICATES);
    return present && (bits[1] & (1 << SIGNS_CERTIFICATES)) != 0;
  }

  private <T> @Nullable T read(X509Certificate certificate, Decoder<T> decoder)
      throws CertificateException {
    var id = "2.5.29." + number;
    var wrapped = certificate.getExtensionValue(id);
    if (wrapped == null) {
      return null;
    }
    try {
      var encoded = Der.parse(wrapped).content(Der.OCTET_STRING);
      return decoder.decode(
          Der.parse(isUsual(encoded) ? encoded : UnusualEncodings.extension(this, encoded)));
    } catch (Der.Mismatch | RuntimeException e) {
      throw unreadable(certificate, id);
    }
  }

  static CertificateException unreadable(X509Certificate certificate, String id) {
    return CertificateRules.refused(certificate, "has the unreadable extension " + id);
  }

  private boolean isUsual(byte[] encoded) {
    try {
      var value = Der.parse(encoded);
      return switch (this) {
        case KEY_USAGE -> {
          var bits = value.content(Der.BIT_STRING);
          yield (bits.length == 2 || bits.length == 3) && bits[0] >= 0 && bits[0] < Byte.SIZE;
        }
        case ALTERNATIVE_NAMES ->
            value.parts(Der.SEQUENCE).stream()
                .allMatch(
                    name -> List.of(HOST_NAME, IP_ADDRESS, MAIL_ADDRESS, URI).contains(name.tag));
        case BASIC_CONSTRAINTS -> {
          var parts = value.parts(Der.SEQUENCE);
          yield parts.size() <= 2
              && (parts.isEmpty() || parts.get(0).content(Der.BOOLEAN).length == 1)
              && (parts.size() < 2 || isSmall(parts.get(1).content(Der.INTEGER)));
        }
        case EXTENDED_KEY_USAGE -> value.parts(Der.SEQUENCE).stream().allMatch(Der::isOid);
      };
    } catch (Der.Mismatch unusual) {
      return false;
    }
  }

  private static boolean isSmall(byte[] integer) {
    return integer.length == 1 && integer[0] >= 0;
  }
}
