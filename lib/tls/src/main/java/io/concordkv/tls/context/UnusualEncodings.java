package io.concordkv.tls.context;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1InputStream;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1Object;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CertificateList;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.util.Properties;

/// Reads, with Bouncy Castle, the input that neither the JDK nor [Der] can read.
///
/// Its jar is signed. So the JVM verifies it in each process that uses it, and keeps its classes
/// out of the start-up cache. Only this class and [PermittedNames] refer to it, and usual files
/// reach neither. Damaged input causes a `RuntimeException`.
final class UnusualEncodings {
  private UnusualEncodings() {}

  static X509Certificate certificate(InputStream in) throws GeneralSecurityException, IOException {
    // etcd accepts an empty issuer. The override leaves the other users of the library strict.
    Properties.setThreadOverride(Properties.X509_ALLOW_EMPTY_ISSUER_CERT, true);
    try (var der = new ASN1InputStream(in)) {
      return new LenientCertificate(
          org.bouncycastle.asn1.x509.Certificate.getInstance(der.readObject()));
    } finally {
      Properties.removeThreadOverride(Properties.X509_ALLOW_EMPTY_ISSUER_CERT);
    }
  }

  /// Returns the distinguished encoding of the value of an extension.
  static byte[] extension(CertificateExtension kind, byte[] encoded) {
    ASN1Object value =
        switch (kind) {
          case KEY_USAGE -> KeyUsage.getInstance(encoded);
          case ALTERNATIVE_NAMES -> GeneralNames.getInstance(encoded);
          case BASIC_CONSTRAINTS -> BasicConstraints.getInstance(encoded);
          case EXTENDED_KEY_USAGE -> ExtendedKeyUsage.getInstance(encoded);
        };
    try {
      return value.getEncoded(ASN1Encoding.DER);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Returns the last common name of an encoded subject, or an empty string.
  static String commonName(byte[] subject) {
    var found = "";
    for (var part : X500Name.getInstance(subject).getRDNs()) {
      for (var pair : part.getTypesAndValues()) {
        if (pair.getType().equals(BCStyle.CN) && pair.getValue() instanceof ASN1String text) {
          found = text.getString();
        }
      }
    }
    return found;
  }

  /// Returns the serial numbers of a revocation list.
  static List<BigInteger> revoked(byte[] list) {
    var parts = ASN1Sequence.getInstance(list).toArray();
    var fields = ASN1Sequence.getInstance(parts[0]).toArray();
    // Bouncy Castle rejects an empty issuer, which follows the optional version and the algorithm.
    fields[fields[0] instanceof ASN1Integer ? 2 : 1] = new X500Name("CN=unused");
    parts[0] = new DERSequence(fields);
    return Stream.of(CertificateList.getInstance(new DERSequence(parts)).getRevokedCertificates())
        .map(entry -> entry.getUserCertificate().getValue())
        .toList();
  }

  static PrivateKey privateKey(byte[] der) throws GeneralSecurityException, IOException {
    var info = info(der);
    return KeyFactory.getInstance(algorithm(info.getPrivateKeyAlgorithm()))
        .generatePrivate(new PKCS8EncodedKeySpec(info.getEncoded(ASN1Encoding.DER)));
  }

  private static PrivateKeyInfo info(byte[] der) throws IOException {
    for (Form form : List.<Form>of(PrivateKeyInfo::getInstance, UnusualEncodings::rsa)) {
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

  private static String algorithm(AlgorithmIdentifier id) throws IOException {
    return PrivateKeyFile.algorithm(id.getAlgorithm().getEncoded());
  }

  /// A certificate of Bouncy Castle with a key of the JDK, which the handshake needs.
  @SuppressWarnings({"deprecation", "serial", "unchecked"}) // Its successor is not public.
  private static final class LenientCertificate
      extends org.bouncycastle.jce.provider.X509CertificateObject {
    private final PublicKey key;

    LenientCertificate(org.bouncycastle.asn1.x509.Certificate parsed)
        throws GeneralSecurityException, IOException {
      super(parsed);
      var info = parsed.getSubjectPublicKeyInfo();
      key =
          KeyFactory.getInstance(algorithm(info.getAlgorithm()))
              .generatePublic(new X509EncodedKeySpec(info.getEncoded()));
      // These fields are parsed at their first use. A damaged one must fail here.
      var _ =
          List.of(
              getSubjectX500Principal(), getIssuerX500Principal(), getNotBefore(), getNotAfter());
    }

    @Override
    public PublicKey getPublicKey() {
      return key;
    }
  }
}
