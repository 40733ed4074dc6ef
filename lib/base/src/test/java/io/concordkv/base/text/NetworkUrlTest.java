package io.concordkv.base.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class NetworkUrlTest {
  @ParameterizedTest
  @CsvSource({
    "http://127.0.0.1:2379, 127.0.0.1, 2379",
    "http://stack_etcd_1:2380, stack_etcd_1, 2380",
    "http://_etcd._tcp.example.com:1, _etcd._tcp.example.com, 1",
    "HTTP://Host-1.example:02380/, Host-1.example, 2380",
    "' http://a:1\r', a, 1",
    "http://[::1]:2379, ::1, 2379",
    "http://[fe80::1%25eth0]:2379, fe80::1%eth0, 2379",
    "http://[fe80::1%eth0]:2379, fe80::1%eth0, 2379",
    "http://user:secret@host:1?x=y, host, 1",
    "host:1, host, 1",
    "host, host, -1",
    "::1, ::1, -1",
    "[::1], ::1, -1",
    "1, 1, -1",
    "http://123:4, 123, 4",
    "http://bücher:1, bücher, 1",
  })
  void host_and_port_are_found_in_every_spelling(String text, String host, int port) {
    var url = NetworkUrl.parse(text);
    assertThat(url.host()).isEqualTo(host);
    assertThat(url.port()).isEqualTo(port);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "http://",
        "http://:2379",
        "http:///x",
        "http://a:",
        "http://a:b",
        "http://a:-1",
        "http://a:+1",
        "http://a:65536",
        "http://a:4294967297",
        "http://a:١",
        "http://a b:1",
        "http://\"a\":1",
        "http://a,b:1",
        "http://::1:2380:x",
        "http://[::1:2380",
        "http://[a]:1",
        "http://[g::1]:1",
        "http://[::1]x:1",
        "a:b:1",
      })
  void a_text_without_a_host_or_with_a_wrong_port_is_refused(String text) {
    assertThatThrownBy(() -> NetworkUrl.parse(text)).isInstanceOf(IllegalArgumentException.class);
  }

  @ParameterizedTest
  @CsvSource({
    "http://a:1, HTTP://A:1/",
    "http://a:1, http://a.:01",
    "http://a:1, ' a:1 '",
    "http://[::1]:1, http://[0:0:0:0:0:0:0:1]:1",
    "http://127.0.0.1:1, http://[::ffff:127.0.0.1]:1",
    "http://[fe80::1%25eth0]:1, http://[FE80::1%eth0]:1",
  })
  void different_spellings_of_an_address_are_one_place(String one, String other) {
    assertThat(NetworkUrl.placeOf(one)).isEqualTo(NetworkUrl.placeOf(other));
  }

  @Test
  void different_addresses_are_different_places() {
    assertThat(NetworkUrl.placeOf("http://a:1")).isNotEqualTo(NetworkUrl.placeOf("http://a:2"));
    assertThat(NetworkUrl.placeOf("http://a:1")).isNotEqualTo(NetworkUrl.placeOf("http://b:1"));
    assertThat(NetworkUrl.placeOf("no url:")).isEqualTo("no url:");
  }

  @Test
  void the_text_can_be_parsed_again() {
    assertThat(NetworkUrl.parse("HTTP://Ab_c:1/x")).hasToString("http://Ab_c:1");
    assertThat(NetworkUrl.parse("http://[fe80::1%eth0]:1"))
        .hasToString("http://[fe80::1%25eth0]:1");
    assertThat(NetworkUrl.parse("[::1]")).hasToString("[::1]");
  }

  @Test
  void a_wildcard_covers_all_addresses_of_a_machine() {
    assertThat(NetworkUrl.parse("http://0.0.0.0:1").isWildcard()).isTrue();
    assertThat(NetworkUrl.parse("http://[::]:1").isWildcard()).isTrue();
    assertThat(NetworkUrl.parse("http://[0:0::0]:1").isWildcard()).isTrue();
    assertThat(NetworkUrl.parse("http://127.0.0.1:1").isWildcard()).isFalse();
    assertThat(NetworkUrl.parse("http://a:1").isWildcard()).isFalse();
  }
}
