package io.concordkv.tls.context;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/// Replaces the files of a running server one at a time. `TlsIT` replaces the revocation list.
@ParameterizedClass
@EnumSource(TestProvider.class)
final class ReplacedFilesTest {
  private final DraftCertificate.Signed first = DraftCertificate.leaf("CN=first").selfSigned();
  private final TestProvider provider;
  private final MemoryHandshake files;
  private final TlsSettings settings;
  private final TlsContext server;

  ReplacedFilesTest(TestProvider provider, @TempDir Path directory) throws IOException {
    files = new MemoryHandshake(directory, provider);
    this.provider = provider;
    settings = files.presenting(first).withAuthorities(files.file(first.pem()));
    server = provider.select(TlsContext.server(settings, true, _ -> {}));
  }

  private String subject() {
    return Objects.requireNonNull(server.certificate()).getSubjectX500Principal().getName();
  }

  @Test
  void a_certificate_is_renewed_without_a_new_key() throws IOException {
    Files.writeString(
        Path.of(settings.certFile()),
        DraftCertificate.leaf("CN=again").keys(first.keys()).selfSigned().pem());

    assertThat(subject()).isEqualTo("CN=again");
  }

  @Test
  void a_new_certificate_takes_effect_when_its_key_follows() throws IOException {
    var next = DraftCertificate.leaf("CN=next").selfSigned();

    Files.writeString(Path.of(settings.certFile()), next.pem());
    assertThat(subject()).isEqualTo("CN=first");
    Files.writeString(Path.of(settings.keyFile()), next.keyPem());
    assertThat(subject()).isEqualTo("CN=next");
  }

  @Test
  void a_client_is_accepted_only_while_the_file_has_its_authority() throws IOException {
    var authority = DraftCertificate.authority("CN=authority").selfSigned();
    var own = files.presenting(DraftCertificate.leaf("CN=client").signedBy(authority));
    var client = provider.select(TlsContext.client(own.withoutVerification(), "", false, _ -> {}));

    for (boolean trusted : List.of(true, false, true)) {
      Files.writeString(Path.of(settings.authoritiesFile()), (trusted ? authority : first).pem());
      assertThat(MemoryHandshake.run(client, server).equals(MemoryHandshake.ACCEPTED))
          .isEqualTo(trusted);
    }
  }
}
