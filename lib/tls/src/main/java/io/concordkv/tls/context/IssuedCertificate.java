package io.concordkv.tls.context;

import io.concordkv.tls.TlsException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// A new certificate for servers and clients, with its key.
public record IssuedCertificate(X509Certificate certificate, KeyPair keys) {
  private static final int SERIAL_BITS = 127;
  private static final int LINE = 64;
  private static final Instant LAST_TIME = Instant.parse("9999-12-31T23:59:59Z");
  private static final Der ORGANIZATION = Der.hex(Der.OID, "55040a");
  private static final Der SUBJECT_KEY_ID = Der.hex(Der.OID, "551d0e");
  private static final Der AUTHORITY_KEY_ID = Der.hex(Der.OID, "551d23");
  private static final int KEY_ID_TAG = 0x80;
  private static final int KEY_ID_BYTES = 20;
  private static final Der ECDSA_WITH_SHA256 =
      Der.of(Der.SEQUENCE, Der.hex(Der.OID, "2a8648ce3d040302"));

  /// The key usages `digitalSignature` and `keyEncipherment`.
  private static final Der KEY_USAGES = Der.hex(Der.BIT_STRING, "05a0");

  /// Also `keyCertSign` and `cRLSign`.
  private static final Der AUTHORITY_USAGES = Der.hex(Der.BIT_STRING, "01a6");

  /// The content of a new certificate.
  ///
  /// @param commonName the subject's common name, or an empty string for none
  /// @param organization may be empty if there is a common name
  /// @param hosts host names and IP addresses. The list may be empty
  /// @param authority whether it may sign others
  public record Request(
      String commonName,
      String organization,
      List<String> hosts,
      Instant from,
      Instant to,
      boolean authority) {
    public Request {
      hosts = List.copyOf(hosts);
    }
  }

  /// Reads a certificate and its key from PEM text, to issue others with them.
  ///
  /// @param origin names the text in errors
  /// @throws TlsException if either is missing or damaged
  public static IssuedCertificate parse(String origin, String pem, String keyPem) {
    var certificate =
        CertificateFile.parse(new PemFile(origin, pem.getBytes(StandardCharsets.UTF_8))).get(0);
    var key = PrivateKeyFile.parse(new PemFile(origin, keyPem.getBytes(StandardCharsets.UTF_8)));
    return new IssuedCertificate(certificate, new KeyPair(certificate.getPublicKey(), key));
  }

  /// Issues a certificate with a new EC key.
  ///
  /// @param issuer the signing CA, or null if the certificate signs itself
  public static IssuedCertificate issue(Request request, @Nullable IssuedCertificate issuer) {
    try {
      var generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return issue(request, generator.generateKeyPair(), issuer);
    } catch (GeneralSecurityException e) {
      throw new TlsException("cannot make a certificate: " + e.getMessage(), e);
    }
  }

  /// Issues a certificate for `keys`.
  ///
  /// @param issuer the signing CA, or null if the certificate signs itself. The signing key must be
  ///   an EC key
  public static IssuedCertificate issue(
      Request request, KeyPair keys, @Nullable IssuedCertificate issuer) {
    try {
      var subject = subject(request);
      var content =
          Der.of(
              Der.SEQUENCE,
              Der.of(Der.EXPLICIT, Der.integer(BigInteger.TWO)), // version 3
              Der.integer(new BigInteger(SERIAL_BITS, new SecureRandom()).add(BigInteger.ONE)),
              ECDSA_WITH_SHA256,
              issuer == null
                  ? subject
                  : Der.parse(issuer.certificate.getSubjectX500Principal().getEncoded()),
              Der.of(Der.SEQUENCE, time(request.from()), time(request.to())),
              subject,
              Der.parse(keys.getPublic().getEncoded()),
              Der.of(Der.EXPLICIT + 3, extensions(request, keys, issuer)));
      return new IssuedCertificate(sign(content, issuer == null ? keys : issuer.keys), keys);
    } catch (GeneralSecurityException | Der.Mismatch e) {
      throw new TlsException("cannot make a certificate: " + e.getMessage(), e);
    }
  }

  private static Der subject(Request request) {
    if (request.organization().isEmpty() && !request.commonName().isEmpty()) {
      return Der.of(Der.SEQUENCE, attribute(CertificateNames.COMMON_NAME, request.commonName()));
    }
    var organization = attribute(ORGANIZATION, request.organization());
    return request.commonName().isEmpty()
        ? Der.of(Der.SEQUENCE, organization)
        : Der.of(
            Der.SEQUENCE,
            organization,
            attribute(CertificateNames.COMMON_NAME, request.commonName()));
  }

  private static Der attribute(Der type, String value) {
    var text = new Der(Der.UTF8_STRING, value.getBytes(StandardCharsets.UTF_8));
    return Der.of(Der.SET, Der.of(Der.SEQUENCE, type, text));
  }

  /// RFC 5280, section 4.1.2.5: the years 1950 to 2049 have two digits.
  private static Der time(Instant instant) {
    var time = (instant.isAfter(LAST_TIME) ? LAST_TIME : instant).atOffset(ZoneOffset.UTC);
    boolean brief = time.getYear() >= 1950 && time.getYear() < 2050;
    var text = DateTimeFormatter.ofPattern("uuuuMMddHHmmss'Z'", Locale.ROOT).format(time);
    return new Der(
        brief ? Der.UTC_TIME : Der.GENERALIZED_TIME,
        text.substring(brief ? 2 : 0).getBytes(StandardCharsets.US_ASCII));
  }

  /// RFC 5280 requires key identifiers, and strict clients such as Python 3.13 check for them.
  private static List<Der> keyIdentifiers(KeyPair keys, @Nullable IssuedCertificate issuer)
      throws GeneralSecurityException, Der.Mismatch {
    var hash = MessageDigest.getInstance("SHA-256").digest(keys.getPublic().getEncoded());
    var own =
        extension(SUBJECT_KEY_ID, new Der(Der.OCTET_STRING, Arrays.copyOf(hash, KEY_ID_BYTES)));
    var ofIssuer = issuer == null ? null : issuer.certificate.getExtensionValue("2.5.29.14");
    if (ofIssuer == null) {
      return List.of(own);
    }
    var id = Der.parse(Der.parse(ofIssuer).content(Der.OCTET_STRING)).content(Der.OCTET_STRING);
    return List.of(own, extension(AUTHORITY_KEY_ID, Der.of(Der.SEQUENCE, new Der(KEY_ID_TAG, id))));
  }

  private static Der extension(Der id, Der value) {
    return Der.of(Der.SEQUENCE, id, Der.of(Der.OCTET_STRING, value));
  }

  private static Der extensions(Request request, KeyPair keys, @Nullable IssuedCertificate issuer)
      throws GeneralSecurityException, Der.Mismatch {
    var all = new ArrayList<>(keyIdentifiers(keys, issuer));
    all.add(
        CertificateExtension.BASIC_CONSTRAINTS.with(
            true,
            request.authority()
                ? Der.of(Der.SEQUENCE, Der.hex(Der.BOOLEAN, "ff"))
                : Der.of(Der.SEQUENCE)));
    all.add(
        CertificateExtension.KEY_USAGE.with(
            true, request.authority() ? AUTHORITY_USAGES : KEY_USAGES));
    all.add(
        CertificateExtension.EXTENDED_KEY_USAGE.with(
            false,
            Der.of(
                Der.SEQUENCE, CertificateExtension.SERVER_AUTH, CertificateExtension.CLIENT_AUTH)));
    if (!request.hosts().isEmpty()) {
      var names = request.hosts().stream().distinct().map(IssuedCertificate::name);
      all.add(
          CertificateExtension.ALTERNATIVE_NAMES.with(
              false, Der.of(Der.SEQUENCE, names.toArray(Der[]::new))));
    }
    return Der.of(Der.SEQUENCE, all.toArray(Der[]::new));
  }

  private static Der name(String host) {
    return CertificateNames.literal(host)
        .map(address -> new Der(CertificateExtension.IP_ADDRESS, address.getAddress()))
        .orElseGet(() ->
            new Der(CertificateExtension.HOST_NAME, host.getBytes(StandardCharsets.ISO_8859_1)));
  }

  private static X509Certificate sign(Der content, KeyPair issuer) throws GeneralSecurityException {
    var signer = Signature.getInstance("SHA256withECDSA");
    signer.initSign(issuer.getPrivate());
    signer.update(content.encoded());
    var signature = signer.sign();
    // The first byte counts the unused bits.
    var bits = ByteBuffer.allocate(1 + signature.length).put(1, signature).array();
    return LenientParsers.parse(
        Der.of(Der.SEQUENCE, content, ECDSA_WITH_SHA256, new Der(Der.BIT_STRING, bits)).encoded());
  }

  /// Returns the certificate as a block of a PEM file.
  public String pem() {
    try {
      return block("CERTIFICATE", certificate.getEncoded());
    } catch (GeneralSecurityException e) {
      throw new TlsException("cannot encode a certificate: " + e.getMessage(), e);
    }
  }

  /// Returns the private key as a block of a PEM file (PKCS#8).
  public String keyPem() {
    return block("PRIVATE KEY", keys.getPrivate().getEncoded());
  }

  private static String block(String type, byte[] der) {
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
        .formatted(type, Base64.getMimeEncoder(LINE, new byte[] {'\n'}).encodeToString(der));
  }
}
