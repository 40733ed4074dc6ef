package io.concordkv.tls.context;

import static io.concordkv.tls.context.DraftCertificate.authority;
import static io.concordkv.tls.context.DraftCertificate.leaf;
import static io.concordkv.tls.context.MemoryHandshake.ACCEPTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.DraftCertificate.Signed;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SNIServerName;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Input that Go accepts and the parsers of the JDK refuse.
@ParameterizedClass
@EnumSource(TestProvider.class)
final class LenientParsingTest {
  private static final GeneralName HOST = new GeneralName(GeneralName.dNSName, "stack_etcd_1");

  private final Signed root = authority("CN=root authority").selfSigned();
  private final TestProvider provider;
  private final Path directory;
  private MemoryHandshake handshake;

  LenientParsingTest(TestProvider provider, @TempDir Path directory) {
    handshake = new MemoryHandshake(directory, provider);
    this.provider = provider;
    this.directory = directory;
  }

  private void assertAccepted(Signed trusted, Signed certificate) throws IOException {
    assertThat(handshake.ofClient(List.of(trusted), certificate)).isEqualTo(ACCEPTED);
    assertThat(handshake.ofServer("stack_etcd_1", List.of(trusted), certificate))
        .isEqualTo(ACCEPTED);
  }

  @ParameterizedTest
  @CsvSource({"EC, 256, SHA256withECDSA", "RSA, 2048, SHA256withRSA", "EdDSA, 255, Ed25519"})
  void certificates_need_no_subject(String kind, int bits, String algorithm) throws IOException {
    if (kind.equals("EdDSA")) {
      // BoringSSL's default signature algorithms lack it.
      handshake = new MemoryHandshake(directory);
    }
    var keys = DraftCertificate.newKeys(kind, bits);
    var own = leaf("").keys(keys).algorithm(algorithm).names(HOST).selfSigned();
    assertAccepted(own, own);
    assertAccepted(root, leaf("").keys(keys).names(HOST).signedBy(root));
    var nameless = authority("").keys(keys).algorithm(algorithm).selfSigned();
    var issued = leaf("CN=a").algorithm(algorithm).names(HOST).signedBy(nameless);
    assertAccepted(nameless, issued);
    assertThat(handshake.ofClient(List.of(authority("").selfSigned()), issued))
        .contains("unknown authority");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void a_client_without_a_subject_connects_again(String version) throws IOException {
    var own = leaf("").names(HOST).selfSigned();
    var settings = handshake.presenting(own).withAuthorities(handshake.file(own.pem()));
    var client = provider.select(TlsContext.client(settings, "stack_etcd_1", false, _ -> {}));
    var server = provider.select(TlsContext.server(settings, true, _ -> {}));
    for (int i = 0; i < 2; i++) {
      var engine = client.newEngine(ByteBufAllocator.DEFAULT, "server", 1);
      engine.setEnabledProtocols(new String[] {version});
      assertThat(MemoryHandshake.run(engine, server.newEngine(ByteBufAllocator.DEFAULT)))
          .isEqualTo(ACCEPTED);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_uri_without_a_scheme_hides_no_other_name(boolean critical) throws IOException {
    var uri = new GeneralName(GeneralName.uniformResourceIdentifier, "etcd");
    var names = new GeneralNames(new GeneralName[] {uri, HOST});
    assertAccepted(
        root, leaf("CN=a").with(Extension.subjectAlternativeName, critical, names).signedBy(root));
  }

  @ParameterizedTest
  @ValueSource(strings = {"stack_etcd_1", "localhost:2379", "example.com."})
  void a_server_ignores_the_name_that_a_client_indicates(String name) throws IOException {
    var server = provider.select(TlsContext.server(handshake.presenting(root), false, _ -> {}));
    var client =
        TlsContext.client(TlsSettings.DEFAULT.withoutVerification(), "", false, _ -> {})
            .newEngine(ByteBufAllocator.DEFAULT);
    var parameters = client.getSSLParameters();
    parameters.setServerNames(
        List.of(new SNIServerName(0, name.getBytes(StandardCharsets.US_ASCII)) {}));
    client.setSSLParameters(parameters);
    assertThat(MemoryHandshake.run(client, server.newEngine(ByteBufAllocator.DEFAULT)))
        .isEqualTo(ACCEPTED);
  }

  private String verdict(String authorities, List<String> problems) throws IOException {
    var settings = TlsSettings.DEFAULT.withAuthorities(handshake.file(authorities));
    return MemoryHandshake.run(
        provider.select(TlsContext.client(settings, "", false, problems::add)),
        provider.select(
            TlsContext.server(handshake.presenting(leaf("CN=a").signedBy(root)), false, _ -> {})));
  }

  @Test
  void files_may_be_joined_without_a_line_end() throws IOException {
    var first = authority("CN=first").selfSigned().pem().strip();
    var problems = new ArrayList<String>();
    assertThat(verdict(first + root.pem(), problems)).isEqualTo(ACCEPTED);
    assertThat(verdict(first + "\uFEFF" + root.pem(), problems)).isEqualTo(ACCEPTED);
    assertThat(problems).isEmpty();
  }

  @Test
  void an_unusable_authority_is_skipped_with_a_warning() throws IOException {
    var damaged = DraftCertificate.block("CERTIFICATE", new byte[] {0x30, 1, 2});
    var problems = new ArrayList<String>();
    assertThat(verdict(damaged + root.pem(), problems)).isEqualTo(ACCEPTED);
    assertThat(problems).singleElement().asString().contains("number 1", "remove");
    assertThatThrownBy(() -> verdict(damaged, problems)).hasMessageContaining("damaged");
  }
}
