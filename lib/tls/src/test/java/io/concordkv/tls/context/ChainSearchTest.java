package io.concordkv.tls.context;

import static io.concordkv.tls.context.DraftCertificate.authority;
import static io.concordkv.tls.context.DraftCertificate.leaf;
import static io.concordkv.tls.context.MemoryHandshake.ACCEPTED;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.DraftCertificate.Signed;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PolicyConstraints;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("heavy")
@ParameterizedClass
@EnumSource(TestProvider.class)
final class ChainSearchTest {
  private final Signed root = authority("CN=root authority").selfSigned();
  private final TestProvider provider;
  private final MemoryHandshake handshake;

  ChainSearchTest(TestProvider provider, @TempDir Path directory) {
    handshake = new MemoryHandshake(directory, provider);
    this.provider = provider;
  }

  /// Returns the verdict about a chain, which is the same for a client and for a server.
  private String verdict(List<Signed> trusted, Signed... chain) throws IOException {
    var ofClient = handshake.ofClient(trusted, chain);
    assertThat(handshake.ofServer("", trusted, chain)).isEqualTo(ofClient);
    return ofClient;
  }

  private static Signed user(Signed issuer) {
    return leaf("CN=root").signedBy(issuer);
  }

  @Test
  void a_pinned_certificate_is_valid_only_for_itself() throws IOException {
    var withoutConstraints = new DraftCertificate("CN=app").uses(KeyPurposeId.anyExtendedKeyUsage);
    for (var pinned :
        List.of(
            leaf("CN=app").selfSigned(),
            leaf("CN=app").signedBy(root),
            withoutConstraints.selfSigned(),
            new DraftCertificate("CN=app").signedBy(root))) {
      assertThat(verdict(List.of(pinned), pinned)).isEqualTo(ACCEPTED);
      assertThat(verdict(List.of(pinned), user(pinned))).contains("CN=app", "CA:TRUE");
      assertThat(verdict(List.of(root), user(pinned), pinned)).isNotEqualTo(ACCEPTED);
    }
  }

  @Test
  void a_root_of_version_1_signs() throws IOException {
    var old = new DraftCertificate("CN=old").selfSigned();
    assertThat(verdict(List.of(old), user(old))).isEqualTo(ACCEPTED);
    assertThat(verdict(List.of(old), user(old), old)).isEqualTo(ACCEPTED);
  }

  @Test
  void an_authority_with_key_usages_needs_the_one_for_certificates() throws IOException {
    var limited =
        authority("CN=limited")
            .with(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
            .signedBy(root);
    assertThat(verdict(List.of(limited), user(limited))).contains("keyCertSign");
    assertThat(verdict(List.of(root), user(limited), limited)).contains("keyCertSign");
  }

  @Test
  void every_certificate_of_the_chain_limits_the_use() throws IOException {
    var servers = authority("CN=servers").uses(KeyPurposeId.id_kp_serverAuth).signedBy(root);
    var clients = authority("CN=clients").uses(KeyPurposeId.id_kp_clientAuth).selfSigned();
    var user = user(servers);
    assertThat(handshake.ofClient(List.of(root), user, servers))
        .contains("CN=servers", "clientAuth");
    assertThat(handshake.ofClient(List.of(servers), user)).contains("CN=servers", "clientAuth");
    assertThat(handshake.ofServer("", List.of(root), user, servers)).isEqualTo(ACCEPTED);
    assertThat(handshake.ofServer("", List.of(clients), user(clients))).contains("serverAuth");
  }

  @Test
  void the_path_length_limits_the_authorities_below() throws IOException {
    var top =
        new DraftCertificate("CN=top")
            .with(Extension.basicConstraints, true, new BasicConstraints(0))
            .signedBy(root);
    var below = authority("CN=below").signedBy(top);
    assertThat(verdict(List.of(top), user(top))).isEqualTo(ACCEPTED);
    assertThat(verdict(List.of(top), user(below), below)).contains("CN=top", "path length");
    assertThat(verdict(List.of(root), user(below), below, top)).contains("path length");
  }

  @Test
  void a_renewed_authority_works_beside_its_expired_predecessor() throws IOException {
    var expired = authority("CN=root authority").keys(root.keys()).expired().selfSigned();
    assertThat(verdict(List.of(expired, root), user(root))).isEqualTo(ACCEPTED);
    assertThat(verdict(List.of(root, expired), user(root), expired)).isEqualTo(ACCEPTED);
    assertThat(verdict(List.of(expired), user(root))).contains("CN=root authority expired");
  }

  @Test
  void every_chain_is_tried() throws IOException {
    var good = authority("CN=middle").signedBy(root);
    var expired = authority("CN=middle").keys(good.keys()).expired().signedBy(root);
    var forMail =
        authority("CN=middle")
            .keys(good.keys())
            .uses(KeyPurposeId.id_kp_emailProtection)
            .signedBy(root);
    var foreign =
        authority("CN=middle").keys(good.keys()).signedBy(authority("CN=other").selfSigned());
    var sameName = authority("CN=root authority").selfSigned();
    assertThat(verdict(List.of(sameName, forMail, root), user(good), expired, foreign, good))
        .isEqualTo(ACCEPTED);
    assertThat(verdict(List.of(sameName), user(good), good)).contains("unknown authority");
  }

  @Test
  void the_search_ends_among_authorities_that_all_sign_each_other() throws IOException {
    var first = authority("CN=circle").selfSigned();
    var others = Stream.generate(() -> authority("CN=circle").keys(first.keys()).selfSigned());
    var chain = Stream.concat(Stream.of(user(first)), others.limit(7)).toArray(Signed[]::new);
    assertThat(handshake.ofClient(List.of(root), chain)).contains("unknown authority");
  }

  /// The kinds of names: 1 mail, 2 host, 4 subject, 6 URI, 7 address.
  @ParameterizedTest
  @CsvSource({
    "2, example.com, example.com, true",
    "2, example.com, A.b.EXAMPLE.com, true",
    "2, example.com, badexample.com, false",
    "2, .example.com, a.example.com, true",
    "2, .example.com, example.com, false",
    "2, example.com, *.example.com, true",
    "7, 10.0.0.0/8, 10.1.2.3, true",
    "7, 10.0.0.0/8, 11.1.2.3, false",
    "7, 0.0.0.0/0, ::1, false",
    "1, example.com, me@example.com, true",
    "1, me@example.com, you@example.com, false",
    "6, example.com, spiffe://me@a.example.com:1/b, true",
    "6, example.com, spiffe://other.com/example.com, false",
    "4, O=ours, 'O=ours,CN=a', true",
    "4, O=ours, 'O=theirs,CN=a', false",
  })
  void name_constraints_of_each_authority_apply(int kind, String tree, String name, boolean inside)
      throws IOException {
    var trees = new GeneralSubtree[] {new GeneralSubtree(new GeneralName(kind, tree))};
    for (boolean permitted : List.of(true, false)) {
      var constraints = new NameConstraints(permitted ? trees : null, permitted ? null : trees);
      var limited =
          authority("CN=limited").with(Extension.nameConstraints, true, constraints).signedBy(root);
      var user =
          kind == GeneralName.directoryName
              ? leaf(name).signedBy(limited)
              : leaf("CN=root").names(new GeneralName(kind, name)).signedBy(limited);
      var expected = inside == permitted ? ACCEPTED : "name constraints";
      assertThat(handshake.ofClient(List.of(limited), user)).contains(expected);
      assertThat(handshake.ofServer("", List.of(root), user, limited)).contains(expected);
    }
  }

  @Test
  void a_wildcard_does_not_cover_an_excluded_host() throws IOException {
    var excluded = new GeneralSubtree(new GeneralName(GeneralName.dNSName, "db.example.com"));
    var constraints = new NameConstraints(null, new GeneralSubtree[] {excluded});
    var limited =
        authority("CN=limited").with(Extension.nameConstraints, true, constraints).selfSigned();
    var all = leaf("CN=a").names(new GeneralName(GeneralName.dNSName, "*.example.com"));
    assertThat(verdict(List.of(limited), all.signedBy(limited))).contains("name constraints");
  }

  @Test
  void unknown_and_unreadable_demands_are_refused() throws IOException {
    var unknown = new ASN1ObjectIdentifier("1.2.3.4");
    var strange = authority("CN=strange").with(unknown, true, DERNull.INSTANCE).selfSigned();
    assertThat(verdict(List.of(strange), user(strange))).contains("1.2.3.4");
    var harmless = leaf("CN=a").with(unknown, false, DERNull.INSTANCE).signedBy(root);
    assertThat(verdict(List.of(root), harmless)).isEqualTo(ACCEPTED);
    for (var id : List.of(Extension.subjectAlternativeName, Extension.extendedKeyUsage)) {
      var damaged = leaf("CN=a").with(id, false, DERNull.INSTANCE).signedBy(root);
      assertThat(verdict(List.of(root), damaged)).contains("unreadable");
    }
  }

  @Test
  void an_authority_can_demand_a_policy() throws IOException {
    var demand = new PolicyConstraints(BigInteger.ZERO, null);
    var strict =
        authority("CN=strict").with(Extension.policyConstraints, true, demand).signedBy(root);
    assertThat(verdict(List.of(root), user(strict), strict)).contains("policy");
  }

  @Test
  void weak_signatures_are_refused() throws IOException {
    for (int bits : List.of(512, 1024)) {
      var keys = DraftCertificate.newKeys("RSA", bits);
      var rsa = authority("CN=rsa").keys(keys).signedBy(root);
      var user = leaf("CN=a").algorithm(bits == 512 ? "SHA256withRSA" : "MD5withRSA");
      assertThat(verdict(List.of(rsa), user.signedBy(rsa))).contains("too weak");
    }
  }

  @ParameterizedTest
  @CsvSource({"EC, 256, SHA1withECDSA", "RSA, 1024, SHA1withRSA", "RSA, 1024, SHA1withRSAandMGF1"})
  void only_a_trusted_certificate_may_have_a_sha_1_signature(
      String kind, int bits, String algorithm) throws IOException {
    var keys = DraftCertificate.newKeys(kind, bits);
    var old = authority("CN=old").keys(keys).algorithm(algorithm).selfSigned();
    var strong = algorithm.replace("SHA1", "SHA256");
    var middle = authority("CN=middle").algorithm(algorithm).signedBy(old);

    assertThat(verdict(List.of(old), leaf("CN=a").algorithm(strong).signedBy(old)))
        .isEqualTo(ACCEPTED);
    assertThat(verdict(List.of(old), leaf("CN=a").algorithm(algorithm).signedBy(old)))
        .contains("CN=a", "SHA-1");
    assertThat(verdict(List.of(old), user(middle), middle)).contains("CN=middle", "SHA-1");
  }

  @Test
  void a_certificate_that_a_server_made_itself_can_be_trusted(@TempDir Path directory) {
    var own = SelfSigned.in(directory, List.of("localhost"), 1);
    var settings =
        TlsSettings.DEFAULT
            .withCertificate(own.certFile().toString(), own.keyFile().toString())
            .withAuthorities(own.certFile().toString());
    assertThat(
            MemoryHandshake.run(
                provider.select(TlsContext.client(settings, "localhost", false, _ -> {})),
                provider.select(TlsContext.server(settings, true, _ -> {}))))
        .isEqualTo(ACCEPTED);
  }
}
