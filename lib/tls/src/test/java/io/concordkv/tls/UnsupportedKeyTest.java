package io.concordkv.tls;

import static io.concordkv.tls.DraftCertificate.leaf;
import static io.concordkv.tls.MemoryHandshake.ACCEPTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.tls.DraftCertificate.Signed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnsupportedKeyTest {
  private static final String REASON = "is an Ed448 key, which is not supported";

  private final Signed ed448 =
      leaf("CN=new").keys(DraftCertificate.newKeys("EdDSA", 448)).algorithm("Ed448").selfSigned();
  private final MemoryHandshake handshake;

  UnsupportedKeyTest(@TempDir Path directory) {
    handshake = new MemoryHandshake(directory);
  }

  @Test
  void a_start_rejects_an_ed448_key() throws IOException {
    var settings = handshake.presenting(ed448);
    assertThatThrownBy(() -> TlsContext.server(settings, false, _ -> {}))
        .isInstanceOf(TlsException.class)
        .hasMessageContaining(REASON);
  }

  @Test
  void a_renewal_with_an_ed448_key_keeps_the_previous_certificate() throws IOException {
    var settings = handshake.presenting(leaf("CN=old").selfSigned());
    var problems = new ArrayList<String>();
    var server = TlsContext.server(settings, false, problems::add);
    var previous = server.certificate();
    Files.writeString(Path.of(settings.certFile()), ed448.pem());
    Files.writeString(Path.of(settings.keyFile()), ed448.keyPem());

    var client = TlsContext.client(TlsSettings.DEFAULT.withoutVerification(), "", false, _ -> {});
    assertThat(MemoryHandshake.run(client, server)).isEqualTo(ACCEPTED);
    assertThat(server.certificate()).isEqualTo(previous);
    assertThat(problems).singleElement().asString().contains(REASON, "stay in use");
  }
}
