package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.tls.TlsSettings;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** The parts of the client that depend most on Netty. check.sh starts the server. */
class ConnectionsTest {
  private static final String WORK = System.getenv("CHECK_DIRECTORY");
  private static final String SECURE = System.getenv("CHECK_SECURE_URL");

  private static ClientOptions at(String... urls) {
    var patience = Duration.ofSeconds(60);
    var endpoints = Arrays.stream(urls).map(Endpoint::parse).toList();
    return ClientOptions.of(endpoints).withDialTimeout(patience).withCallTimeout(patience).withUser("root", "secret");
  }

  private static void writeAndRead(ClientOptions options) {
    var value = "x".repeat(1_000_000);
    try (var client = ConcordClient.open(options)) {
      client.kv().put("large", value);
      assertEquals(value, client.kv().get("large").orElseThrow().getValue().toStringUtf8());
    }
  }

  @Test
  void tls_checks_both_sides() {
    var own = TlsSettings.DEFAULT.withCertificate(WORK + "/cert.pem", WORK + "/key.pem");
    writeAndRead(at(SECURE).withTls(own.withAuthorities(WORK + "/cert.pem")));
    assertThrows(ClientException.Unreachable.class, () -> writeAndRead(at(SECURE).withTls(own)));
  }

  @Test
  void a_call_moves_on_to_the_socket_that_answers() {
    writeAndRead(at("unix://" + WORK + "/absent", "unix://" + WORK + "/socket"));
  }
}
