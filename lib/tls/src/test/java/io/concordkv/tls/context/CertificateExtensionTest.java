package io.concordkv.tls.context;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.Test;

/// The readers of usual extensions agree with Bouncy Castle, also on damaged values.
final class CertificateExtensionTest {
  private interface Reader<T> {
    Object read(T input) throws CertificateException;
  }

  @Test
  void basic_constraints() throws Exception {
    compare(
        Extension.basicConstraints,
        List.of("30060101ff020101", "30030101ff", "3003020101", "3000", "30800101ff0000"),
        certificate -> String.valueOf(CertificateExtension.basicConstraints(certificate)),
        value -> {
          var parsed = BasicConstraints.getInstance(value);
          return String.valueOf(
              new CertificateExtension.BasicConstraints(
                  parsed.isCA(), parsed.getPathLenConstraint()));
        });
  }

  @Test
  void key_usages() throws Exception {
    compare(
        Extension.keyUsage,
        List.of("03020204", "0303070480", "030100"),
        CertificateExtension::maySignCertificates,
        value -> KeyUsage.getInstance(value).hasUsages(KeyUsage.keyCertSign));
  }

  @Test
  void extended_key_usages() throws Exception {
    compare(
        Extension.extendedKeyUsage,
        List.of("300a06082b06010505070302"),
        certificate ->
            CertificateExtension.EXTENDED_KEY_USAGE
                .items(certificate)
                .contains(CertificateExtension.CLIENT_AUTH),
        value ->
            ExtendedKeyUsage.getInstance(value).hasKeyPurposeId(KeyPurposeId.id_kp_clientAuth));
  }

  @Test
  void alternative_names() throws Exception {
    compare(
        Extension.subjectAlternativeName,
        List.of("300982016187047f000001", "3005a203040161"),
        certificate ->
            List.of(
                CertificateExtension.ALTERNATIVE_NAMES.items(certificate).size(),
                CertificateNames.of(certificate).dns()),
        value -> {
          var names = GeneralNames.getInstance(value).getNames();
          var hosts = Stream.of(names).filter(name -> name.getTagNo() == GeneralName.dNSName);
          return List.of(names.length, hosts.map(name -> name.getName().toString()).toList());
        });
  }

  @Test
  void the_jdk_reads_an_issued_certificate() throws Exception {
    var from = Instant.parse("2049-12-31T23:59:59Z");
    for (boolean authority : List.of(true, false)) {
      var request =
          new IssuedCertificate.Request(
              "#ä", "o", List.of("a", "10.0.0.1"), from, from.plusSeconds(1), authority);
      var issued = IssuedCertificate.issue(request, null).certificate();
      issued.verify(issued.getPublicKey());
      assertThat(issued.getSubjectX500Principal().getName()).isEqualTo("CN=\\#ä,O=o");
      assertThat(issued.getNotBefore()).hasTime(from.toEpochMilli());
      assertThat(issued.getNotAfter()).hasTime(request.to().toEpochMilli());
      assertThat(issued.getBasicConstraints() >= 0).isEqualTo(authority);
      assertThat(issued.getKeyUsage())
          .startsWith(true, false, true, false, false, authority, authority, false);
      assertThat(issued.getCriticalExtensionOIDs()).containsOnly("2.5.29.15", "2.5.29.19");
      assertThat(issued.getSubjectAlternativeNames())
          .containsExactly(List.of(2, "a"), List.of(7, "10.0.0.1"));
    }
  }

  private static void compare(
      ASN1ObjectIdentifier id,
      List<String> samples,
      Reader<X509Certificate> own,
      Reader<byte[]> model)
      throws CertificateException, IOException {
    var hex = HexFormat.of();
    // Parsing checks no signature, so one certificate serves all values of a length.
    var templates = new HashMap<Integer, String>();
    for (var sample : samples) {
      for (var value : variants(hex.parseHex(sample))) {
        var head = hex.formatHex(id.getEncoded()) + "04" + hex.toHexDigits((byte) value.length);
        var template =
            templates.computeIfAbsent(
                value.length,
                length -> {
                  var draft =
                      new DraftCertificate("CN=a").with(id, hex.parseHex("ee".repeat(length)));
                  var pem = draft.selfSigned().pem().getBytes(StandardCharsets.US_ASCII);
                  return hex.formatHex(new PemFile("", pem).blocks().getFirst().der());
                });
        var filled =
            template.replace(head + "ee".repeat(value.length), head + hex.formatHex(value));
        var certificate = LenientParsers.parse(hex.parseHex(filled));
        assertThat(filled).isNotEqualTo(template);
        var stored = ASN1OctetString.getInstance(certificate.getExtensionValue(id.getId()));
        assertThat(outcome(() -> own.read(certificate)))
            .as(hex.formatHex(value))
            .isEqualTo(outcome(() -> model.read(stored.getOctets())));
      }
    }
  }

  /// The value itself, shorter and longer, and with changes of single bytes.
  private static List<byte[]> variants(byte[] value) {
    var all = new ArrayList<byte[]>();
    for (int length = value.length - 1; length <= value.length + 1; length++) {
      all.add(Arrays.copyOf(value, length));
    }
    for (int at = 0; at < value.length; at++) {
      for (int replacement : List.of(0, 0x80, 0xFF, value[at] + 1, value[at] - 1)) {
        var changed = value.clone();
        changed[at] = (byte) replacement;
        all.add(changed);
      }
    }
    return all;
  }

  private static Object outcome(Callable<Object> read) {
    try {
      return read.call();
    } catch (Exception e) {
      return "unreadable";
    }
  }
}
