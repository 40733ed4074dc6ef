package io.concordkv.tls.context;

import static io.concordkv.tls.context.DraftCertificate.leaf;
import static io.concordkv.tls.context.MemoryHandshake.ACCEPTED;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.tls.TlsProtocols;
import io.concordkv.tls.TlsSettings;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/// The other side is a plain JDK context, which resumes sessions whenever it can. Its certificate
/// becomes invalid while the files stay the same, as at its expiry.
@Tag("smoke")
@ParameterizedClass
@CsvSource({"JDK, TLS1.2", "JDK, TLS1.3", "BORINGSSL, TLS1.2", "BORINGSSL, TLS1.3"})
final class SessionResumptionIT {
  @AutoClose private final PipelineHandshake connections = new PipelineHandshake();
  private final TestProvider provider;
  private final TlsSettings own;
  private final TlsSettings other;

  SessionResumptionIT(TestProvider provider, String version, @TempDir Path directory)
      throws IOException {
    this.provider = provider;
    var files = new MemoryHandshake(directory);
    var certificate = leaf("CN=own").selfSigned();
    var trusted = files.file(certificate.pem());
    own =
        files
            .presenting(certificate)
            .withAuthorities(trusted)
            .withProtocols(TlsProtocols.of(version, version, List.of()));
    other = files.presenting(leaf("CN=other").selfSigned()).withAuthorities(trusted);
  }

  private static Function<Channel, SslHandler> resuming(SSLContext context, boolean client) {
    return _ -> {
      var engine = context.createSSLEngine("other", 1);
      engine.setUseClientMode(client);
      return new SslHandler(engine);
    };
  }

  @Test
  void a_returning_client_is_checked_again() {
    var server = provider.select(TlsContext.server(own, true, _ -> {}));
    var client = resuming(TlsContext.client(other, "", false, _ -> {}).java(), true);
    for (var accept :
        List.<Function<Channel, SslHandler>>of(
            server::handler, channel -> server.newHandler(channel.alloc()))) {
      server.alsoTrust(_ -> true);
      assertThat(connections.run(client, accept).client().verdict()).isEqualTo(ACCEPTED);
      server.alsoTrust(_ -> false);
      assertThat(connections.run(client, accept).server().verdict()).contains("signed by itself");
    }
  }

  @Test
  void a_server_is_checked_at_each_dial() {
    var client = provider.select(TlsContext.client(own, "", false, _ -> {}));
    var server = resuming(TlsContext.server(other, false, _ -> {}).java(), false);
    for (var dial :
        List.<Function<Channel, SslHandler>>of(
            client::handler,
            channel -> client.newHandler(channel.alloc(), "other", 1),
            channel -> resuming(client.java(), true).apply(channel))) {
      client.alsoTrust(_ -> true);
      assertThat(connections.run(dial, server).client().verdict()).isEqualTo(ACCEPTED);
      client.alsoTrust(_ -> false);
      assertThat(connections.run(dial, server).client().verdict()).contains("signed by itself");
    }
  }
}
