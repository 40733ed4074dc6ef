package io.concordkv.tls.context;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;

/// The names in a certificate, compared as Go does: a host must be among the alternative names, the
/// common name is none of them.
///
/// @param dns host names, possibly with `*` as the first label
/// @param addresses IP addresses
public record CertificateNames(List<String> dns, List<InetAddress> addresses) {
  static final Der COMMON_NAME = Der.hex(Der.OID, "550403");

  public CertificateNames {
    dns = List.copyOf(dns);
    addresses = List.copyOf(addresses);
  }

  /// Returns the alternative names of `certificate`. The JDK returns none if it refuses one of
  /// them.
  static CertificateNames of(X509Certificate certificate) {
    var dns = new ArrayList<String>();
    var addresses = new ArrayList<InetAddress>();
    try {
      for (var name : CertificateExtension.ALTERNATIVE_NAMES.items(certificate)) {
        if (name.tag == CertificateExtension.HOST_NAME) {
          dns.add(new String(name.content(name.tag), StandardCharsets.ISO_8859_1));
        } else if (name.tag == CertificateExtension.IP_ADDRESS) {
          address(name.content(name.tag)).ifPresent(addresses::add);
        }
      }
      return new CertificateNames(dns, addresses);
    } catch (CertificateException | Der.Mismatch e) {
      // A certificate with unreadable names is valid for no host.
      return new CertificateNames(List.of(), List.of());
    }
  }

  static Optional<InetAddress> address(byte[] octets) {
    try {
      return Optional.of(InetAddress.getByAddress(octets));
    } catch (UnknownHostException wrongLength) {
      return Optional.empty();
    }
  }

  static Optional<InetAddress> literal(String host) {
    int zone = host.indexOf('%');
    return Optional.ofNullable(
        NetUtil.createInetAddressFromIpAddressString(zone < 0 ? host : host.substring(0, zone)));
  }

  boolean isEmpty() {
    return dns.isEmpty() && addresses.isEmpty();
  }

  /// Whether the certificate is valid for a host name or an IP address.
  boolean match(String host) {
    var address = literal(host);
    if (address.isPresent()) {
      return addresses.contains(address.get());
    }
    var wanted = plain(host);
    return dns.stream().anyMatch(name -> matches(plain(name), wanted));
  }

  static String plain(String host) {
    var lower = host.toLowerCase(Locale.ROOT);
    return lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower;
  }

  private static boolean matches(String pattern, String host) {
    int dot = host.indexOf('.');
    return pattern.startsWith("*.")
        ? dot > 0 && host.substring(dot).equals(pattern.substring(1))
        : !host.isEmpty() && host.equals(pattern);
  }

  /// Returns the last common name in the subject of `certificate`, or an empty string.
  public static String common(X509Certificate certificate) {
    var subject = certificate.getSubjectX500Principal().getEncoded();
    try {
      var found = "";
      for (var part : Der.parse(subject).parts(Der.SEQUENCE)) {
        for (var attribute : part.parts(Der.SET)) {
          var pair = attribute.parts(Der.SEQUENCE);
          Der.expect(pair.size() == 2 && pair.get(0).isOid());
          found = pair.get(0).equals(COMMON_NAME) ? text(pair.get(1)) : found;
        }
      }
      return found;
    } catch (Der.Mismatch | CharacterCodingException unusual) {
      return UnusualEncodings.commonName(subject);
    }
  }

  private static String text(Der value) throws Der.Mismatch, CharacterCodingException {
    var charset =
        switch (value.tag) {
          case Der.UTF8_STRING -> StandardCharsets.UTF_8;
          case Der.PRINTABLE_STRING, Der.IA5_STRING -> StandardCharsets.US_ASCII;
          default -> throw new Der.Mismatch();
        };
    return charset.newDecoder().decode(ByteBuffer.wrap(value.content(value.tag))).toString();
  }

  /// Names a certificate in messages.
  static String describe(X509Certificate certificate) {
    var name = common(certificate);
    return name.isEmpty() ? describe(certificate.getSubjectX500Principal()) : "CN=" + name;
  }

  static String describe(X500Principal subject) {
    return subject.getName().isEmpty() ? "without a subject" : subject.toString();
  }

  @Override
  public String toString() {
    var all = new ArrayList<>(dns);
    addresses.forEach(address -> all.add(address.getHostAddress()));
    return all.isEmpty() ? "no host" : String.join(", ", all);
  }
}
