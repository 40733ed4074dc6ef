package io.concordkv.tls.context;

import static io.concordkv.tls.context.DraftCertificate.authority;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.security.Security;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// The effect of a client on the TLS of the program that contains it.
@Isolated
final class ProcessSecurityTest {
  private static final String PROVIDER = "ConcordCertificates";

  private final MemoryHandshake handshake;

  ProcessSecurityTest(@TempDir Path directory) {
    handshake = new MemoryHandshake(directory);
  }

  @BeforeEach
  @AfterEach
  void restoreTheProcess() {
    Security.removeProvider(PROVIDER);
    System.clearProperty(TlsContext.LENIENT_PROPERTY);
  }

  private void openClient(String authority) throws IOException {
    var file = handshake.file(authority);
    var _ = TlsContext.client(TlsSettings.DEFAULT.withAuthorities(file), "a", true, _ -> {});
  }

  @Test
  void a_client_with_usual_certificates_changes_nothing() throws IOException {
    var providers = Security.getProviders();
    openClient(authority("CN=root").selfSigned().pem());
    assertThat(Security.getProviders()).containsExactly(providers);
  }

  @Test
  void an_authority_that_the_jdk_cannot_parse_adds_the_provider() throws IOException {
    var nameless = authority("").selfSigned().pem();
    restoreTheProcess();
    openClient(nameless);
    assertThat(Security.getProvider(PROVIDER)).isNotNull();
  }

  @Test
  void a_program_can_ask_for_the_provider() throws IOException {
    System.setProperty(TlsContext.LENIENT_PROPERTY, "true");
    openClient(authority("CN=root").selfSigned().pem());
    assertThat(Security.getProvider(PROVIDER)).isNotNull();
  }
}
