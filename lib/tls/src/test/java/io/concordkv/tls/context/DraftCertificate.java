package io.concordkv.tls.context;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.concurrent.atomic.AtomicLong;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERTaggedObject;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.Validity;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// Builds certificates, also such that break the rules. One without extensions has version 1.
final class DraftCertificate {
  private static final AtomicLong SERIALS = new AtomicLong();

  /// A finished certificate with its key.
  record Signed(X500Name subject, KeyPair keys, String pem) {
    String keyPem() {
      return block("PRIVATE KEY", keys.getPrivate().getEncoded());
    }
  }

  private final X500Name subject;
  private final ExtensionsGenerator extensions = new ExtensionsGenerator();
  private KeyPair keys = newKeys("EC", 256);
  private String algorithm = "SHA256withECDSA";
  private int lastDay = 1;

  /// @param subject as `CN=name`; may be empty
  DraftCertificate(String subject) {
    this.subject = subject.isEmpty() ? new X500Name(new RDN[0]) : new X500Name(subject);
  }

  static DraftCertificate authority(String subject) {
    return new DraftCertificate(subject)
        .with(Extension.basicConstraints, true, new BasicConstraints(true));
  }

  static DraftCertificate leaf(String subject) {
    return new DraftCertificate(subject)
        .with(Extension.basicConstraints, true, new BasicConstraints(false));
  }

  static KeyPair newKeys(String kind, int bits) {
    try {
      var generator = KeyPairGenerator.getInstance(kind);
      generator.initialize(bits);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  DraftCertificate with(ASN1ObjectIdentifier id, boolean critical, ASN1Encodable value) {
    try {
      extensions.addExtension(id, critical, value);
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Adds an extension whose value may be malformed.
  DraftCertificate with(ASN1ObjectIdentifier id, byte[] value) {
    extensions.addExtension(id, false, value);
    return this;
  }

  DraftCertificate names(GeneralName... names) {
    return with(Extension.subjectAlternativeName, false, new GeneralNames(names));
  }

  DraftCertificate uses(KeyPurposeId... uses) {
    return with(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(uses));
  }

  DraftCertificate keys(KeyPair keys) {
    this.keys = keys;
    return this;
  }

  /// Sets the algorithm that the issuer signs with.
  DraftCertificate algorithm(String algorithm) {
    this.algorithm = algorithm;
    return this;
  }

  DraftCertificate expired() {
    return days(-1);
  }

  /// Sets the remaining validity.
  DraftCertificate days(int days) {
    lastDay = days;
    return this;
  }

  Signed selfSigned() {
    return signedBy(new Signed(subject, keys, ""));
  }

  Signed signedBy(Signed issuer) {
    try {
      var builder = new JcaContentSignerBuilder(algorithm);
      if (algorithm.endsWith("MGF1")) {
        builder.setProvider(new BouncyCastleProvider());
      }
      var signer = builder.build(issuer.keys.getPrivate());
      var fields = new ASN1EncodableVector();
      if (!extensions.isEmpty()) {
        fields.add(new DERTaggedObject(0, new ASN1Integer(BigInteger.TWO)));
      }
      fields.add(new ASN1Integer(BigInteger.valueOf(SERIALS.incrementAndGet())));
      fields.add(signer.getAlgorithmIdentifier());
      fields.add(issuer.subject);
      fields.add(new Validity(day(-2), day(lastDay)));
      fields.add(subject);
      fields.add(SubjectPublicKeyInfo.getInstance(keys.getPublic().getEncoded()));
      if (!extensions.isEmpty()) {
        fields.add(new DERTaggedObject(3, extensions.generate()));
      }
      var content = new DERSequence(fields);
      signer.getOutputStream().write(content.getEncoded());
      var parts =
          new ASN1Encodable[] {
            content, signer.getAlgorithmIdentifier(), new DERBitString(signer.getSignature())
          };
      return new Signed(subject, keys, block("CERTIFICATE", new DERSequence(parts).getEncoded()));
    } catch (IOException | OperatorCreationException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Time day(int fromNow) {
    return new Time(Date.from(Instant.now().plus(Duration.ofDays(fromNow))));
  }

  static String block(String type, byte[] der) {
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
        .formatted(type, Base64.getMimeEncoder().encodeToString(der));
  }
}
