package io.concordkv.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.client.Endpoint;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The Java client does not depend on the server modules, so it has its own URL parser. Both
/// parsers must return the same host and port.
final class HostNamesTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://127.0.0.1:2379",
        "http://stack_etcd_1:2379/",
        "HTTP://Host:02379",
        " host:1 ",
        "http://[::1]:2379",
        "http://[fe80::1%25eth0]:2379",
        "[fe80::1%eth0]:2379",
        "http://user:secret@host:1/path?x#y",
        "http://bücher:1",
      })
  void client_and_server_find_the_same_host_and_port(String text) {
    var server = NetworkUrl.parse(text);
    var client = Endpoint.parse(text);
    assertThat(client.host()).isEqualTo(server.host());
    assertThat(client.port()).isEqualTo(server.port());
  }

  @ParameterizedTest
  @ValueSource(strings = {"host", "::1", "[::1]", "http://stack_etcd_1"})
  void the_client_has_a_default_port(String text) {
    assertThat(Endpoint.parse(text).host()).isEqualTo(NetworkUrl.parse(text).host());
    assertThat(Endpoint.parse(text).port()).isEqualTo(2379);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "http://", "http://a:", "a:b", "a:65536", "a:+1", "a b:1", "\"a\":1", "[a]:1"})
  void client_and_server_refuse_the_same(String text) {
    assertThatThrownBy(() -> NetworkUrl.parse(text)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> Endpoint.parse(text)).isInstanceOf(IllegalArgumentException.class);
  }
}
