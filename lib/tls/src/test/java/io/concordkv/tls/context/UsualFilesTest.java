package io.concordkv.tls.context;

import static io.concordkv.tls.context.DraftCertificate.authority;
import static io.concordkv.tls.context.DraftCertificate.block;
import static io.concordkv.tls.context.DraftCertificate.leaf;
import static io.concordkv.tls.context.MemoryHandshake.ACCEPTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.DraftCertificate.Signed;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Usual keys and certificates need no Bouncy Castle, whose signed jar slows a start down.
@Tag("heavy")
final class UsualFilesTest {
  private static final GeneralName HOST = new GeneralName(GeneralName.dNSName, "localhost");

  private final Signed root =
      authority("O=tests,CN=root")
          .with(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign))
          .selfSigned();
  private final Path directory;
  private final MemoryHandshake handshake;

  UsualFilesTest(@TempDir Path directory) {
    this.directory = directory;
    handshake = new MemoryHandshake(directory);
  }

  /// Loads TLS and Netty anew, and records the classes that they get from Bouncy Castle.
  private static final class RecordingLoader extends ClassLoader {
    final List<String> bouncyCastle = new ArrayList<>();

    RecordingLoader() {
      super(UsualFilesTest.class.getClassLoader());
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve)
        throws ClassNotFoundException {
      if (!name.startsWith("io.concordkv.") && !name.startsWith("io.netty.")) {
        var shared = super.loadClass(name, resolve);
        if (name.startsWith("org.bouncycastle.")) {
          bouncyCastle.add(name);
        }
        return shared;
      }
      var known = findLoadedClass(name);
      return known == null ? findClass(name) : known;
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      try (var in = getResourceAsStream(name.replace('.', '/') + ".class")) {
        if (in == null) {
          throw new ClassNotFoundException(name);
        }
        var bytes = in.readAllBytes();
        return defineClass(name, bytes, 0, bytes.length);
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }

  /// Runs a handshake with mutual TLS. Its input names the files of the certificate, the key, the
  /// authorities and the revocations; or one directory, for a self-signed certificate.
  public static final class Start implements Function<List<String>, String> {
    @Override
    public String apply(List<String> files) {
      if (files.size() == 1) {
        var own = SelfSigned.in(Path.of(files.get(0)), List.of("localhost", "::1"), 100);
        var certificate = own.certFile().toString();
        return apply(List.of(certificate, own.keyFile().toString(), certificate, ""));
      }
      var settings =
          TlsSettings.DEFAULT
              .withCertificate(files.get(0), files.get(1))
              .withAuthorities(files.get(2))
              .withRevocations(files.get(3));
      var server = TlsContext.server(settings, true, _ -> {});
      return CertificateNames.common(Objects.requireNonNull(server.certificate()))
          + MemoryHandshake.run(TlsContext.client(settings, "localhost", true, _ -> {}), server);
    }
  }

  @Test
  @SuppressWarnings("unchecked") // The class is that of another loader.
  void a_start_and_a_handshake_load_no_class_of_bouncy_castle() throws Exception {
    var loader = new RecordingLoader();
    var start =
        (Function<List<String>, String>)
            loader.loadClass(Start.class.getName()).getConstructor().newInstance();
    var authorities = handshake.file(root.pem());
    var revoked = handshake.file(block("X509 CRL", revocations()));
    var rsa = DraftCertificate.newKeys("RSA", 2048);
    var ec = DraftCertificate.newKeys("EC", 256);
    for (var keys : List.of(rsa, ec, DraftCertificate.newKeys("EdDSA", 255))) {
      var own =
          leaf("CN=müller")
              .keys(keys)
              .names(HOST, new GeneralName(GeneralName.iPAddress, "127.0.0.1"))
              .uses(KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth)
              .signedBy(root);
      for (var key : List.of(own.keyPem(), traditional(keys))) {
        var files = List.of(handshake.file(own.pem()), handshake.file(key), authorities, revoked);
        assertThat(start.apply(files)).isEqualTo("müller" + ACCEPTED);
      }
    }
    assertThat(start.apply(List.of(directory.toString()))).isEqualTo(ACCEPTED);
    assertThat(loader.bouncyCastle).isEmpty();

    var unusual = leaf("CN=a").names(HOST, new GeneralName(root.subject())).signedBy(root);
    var files =
        List.of(handshake.file(unusual.pem()), handshake.file(unusual.keyPem()), authorities, "");
    assertThat(start.apply(files)).isEqualTo("a" + ACCEPTED);
    assertThat(loader.bouncyCastle).isNotEmpty();
  }

  /// PKCS#1 for RSA, SEC 1 for EC. Other keys have only PKCS#8.
  private static String traditional(KeyPair keys) throws IOException {
    var info = PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded());
    return switch (keys.getPrivate().getAlgorithm()) {
      case "RSA" -> block("RSA PRIVATE KEY", info.getPrivateKey().getOctets());
      case "EC" -> {
        var number = ECPrivateKey.getInstance(info.parsePrivateKey()).getKey();
        var curve = info.getPrivateKeyAlgorithm().getParameters();
        yield block("EC PRIVATE KEY", new ECPrivateKey(256, number, curve).getEncoded());
      }
      default -> block("PRIVATE KEY", info.getEncoded());
    };
  }

  private byte[] revocations() throws IOException, OperatorCreationException {
    var now = Date.from(Instant.now());
    return new X509v2CRLBuilder(root.subject(), now)
        .addCRLEntry(BigInteger.valueOf(Long.MAX_VALUE), now, 0)
        .build(new JcaContentSignerBuilder("SHA256withECDSA").build(root.keys().getPrivate()))
        .getEncoded();
  }

  @Test
  void an_rsa_key_with_one_wrong_number_is_refused() throws Exception {
    var keys = DraftCertificate.newKeys("RSA", 1024);
    var certificate = PemFile.read(handshake.file(leaf("CN=a").keys(keys).signedBy(root).pem()));
    var whole = PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded()).parsePrivateKey();
    // Field 0 is the version. A signature does not use field 3, the private exponent.
    for (int field : List.of(1, 2, 4, 5, 6, 7, 8)) {
      var numbers = ASN1Sequence.getInstance(whole).toArray();
      numbers[field] =
          new ASN1Integer(ASN1Integer.getInstance(numbers[field]).getValue().add(BigInteger.TWO));
      var key = handshake.file(block("RSA PRIVATE KEY", new DERSequence(numbers).getEncoded()));
      assertThatThrownBy(() -> TlsIdentity.of(certificate, PemFile.read(key)))
          .hasMessageContaining("does not belong");
    }
  }

  @Test
  void a_key_of_an_unsupported_curve_is_not_called_the_wrong_key() throws Exception {
    var generator = KeyPairGenerator.getInstance("EC", new BouncyCastleProvider());
    generator.initialize(new ECGenParameterSpec("secp256k1"));
    var keys = generator.generateKeyPair();
    var certificate = PemFile.read(handshake.file(leaf("CN=a").keys(keys).signedBy(root).pem()));
    var own = handshake.file(block("PRIVATE KEY", keys.getPrivate().getEncoded()));
    assertThatThrownBy(() -> TlsIdentity.of(certificate, PemFile.read(own)))
        .hasMessageContaining("unsupported curve");
    var other = handshake.file(block("PRIVATE KEY", root.keys().getPrivate().getEncoded()));
    assertThatThrownBy(() -> TlsIdentity.of(certificate, PemFile.read(other)))
        .hasMessageContaining("does not belong");
  }

  @Test
  void the_revocation_list_of_an_authority_without_a_subject_is_read() throws Exception {
    var list = ASN1Sequence.getInstance(revocations()).toArray();
    var fields = ASN1Sequence.getInstance(list[0]).toArray();
    // The version and the algorithm precede the issuer.
    fields[2] = new DERSequence();
    list[0] = new DERSequence(fields);
    var file = Files.write(directory.resolve("revoked"), new DERSequence(list).getEncoded());
    assertThat(RevocationList.parse(PemFile.read(file.toString())).serials())
        .containsExactly(BigInteger.valueOf(Long.MAX_VALUE));
  }

  @Test
  void a_second_binary_revocation_list_is_not_ignored() throws Exception {
    var file = Files.write(directory.resolve("revoked"), revocations());
    assertThat(RevocationList.parse(PemFile.read(file.toString())).serials())
        .containsExactly(BigInteger.valueOf(Long.MAX_VALUE));
    Files.write(file, revocations(), StandardOpenOption.APPEND);
    assertThatThrownBy(() -> RevocationList.parse(PemFile.read(file.toString())))
        .hasMessageContaining("is damaged");
  }
}
