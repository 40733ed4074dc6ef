package io.concordkv.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.jspecify.annotations.Nullable;

/// A new certificate for servers and clients, with its key.
public record IssuedCertificate(X509Certificate certificate, KeyPair keys) {
  private static final int SERIAL_BITS = 127;
  private static final int LINE = 64;

  /// The content of a new certificate.
  ///
  /// @param commonName empty: none
  /// @param hosts host names and IP addresses; empty: none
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

  /// Issues a certificate with a new EC key.
  ///
  /// @param issuer null: the certificate signs itself
  public static IssuedCertificate issue(Request request, @Nullable IssuedCertificate issuer) {
    try {
      var generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      var keys = generator.generateKeyPair();
      var name = new X500NameBuilder(BCStyle.INSTANCE).addRDN(BCStyle.O, request.organization());
      if (!request.commonName().isEmpty()) {
        name.addRDN(BCStyle.CN, request.commonName());
      }
      var content = new V3TBSCertificateGenerator();
      content.setSerialNumber(
          new ASN1Integer(new BigInteger(SERIAL_BITS, new SecureRandom()).add(BigInteger.ONE)));
      content.setStartDate(new Time(Date.from(request.from())));
      content.setEndDate(new Time(Date.from(request.to())));
      content.setSubject(name.build());
      content.setIssuer(
          issuer == null
              ? name.build()
              : X500Name.getInstance(issuer.certificate.getSubjectX500Principal().getEncoded()));
      content.setSubjectPublicKeyInfo(
          SubjectPublicKeyInfo.getInstance(keys.getPublic().getEncoded()));
      var builder = new ExtensionsGenerator();
      builder.addExtension(
          Extension.basicConstraints, true, new BasicConstraints(request.authority()));
      int uses = KeyUsage.digitalSignature | KeyUsage.keyEncipherment;
      builder.addExtension(
          Extension.keyUsage,
          true,
          new KeyUsage(
              request.authority() ? uses | KeyUsage.keyCertSign | KeyUsage.cRLSign : uses));
      builder.addExtension(
          Extension.extendedKeyUsage,
          false,
          new ExtendedKeyUsage(
              new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth}));
      if (!request.hosts().isEmpty()) {
        builder.addExtension(Extension.subjectAlternativeName, false, names(request.hosts()));
      }
      content.setExtensions(builder.generate());
      return new IssuedCertificate(sign(content, issuer == null ? keys : issuer.keys), keys);
    } catch (GeneralSecurityException | IOException e) {
      throw new TlsException("cannot make a certificate: " + e.getMessage(), e);
    }
  }

  private static X509Certificate sign(V3TBSCertificateGenerator content, KeyPair issuer)
      throws GeneralSecurityException, IOException {
    var algorithm = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);
    content.setSignature(algorithm);
    var unsigned = content.generateTBSCertificate();
    var signer = Signature.getInstance("SHA256withECDSA");
    signer.initSign(issuer.getPrivate());
    signer.update(unsigned.getEncoded(ASN1Encoding.DER));
    ASN1Encodable[] parts = {unsigned, algorithm, new DERBitString(signer.sign())};
    return LenientParsers.parse(new DERSequence(parts).getEncoded(ASN1Encoding.DER));
  }

  private static GeneralNames names(List<String> hosts) {
    var names = new ArrayList<GeneralName>();
    for (var host : hosts.stream().distinct().toList()) {
      names.add(
          CertificateNames.literal(host)
              .map(address -> new GeneralName(GeneralName.iPAddress, address.getHostAddress()))
              .orElseGet(() -> new GeneralName(GeneralName.dNSName, host)));
    }
    return new GeneralNames(names.toArray(GeneralName[]::new));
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
