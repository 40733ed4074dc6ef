package io.concordkv.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.ClientOptions;
import io.concordkv.proto.etcdserverpb.Member;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MemberEndpointsTest {
  @ParameterizedTest
  @CsvSource({
    "https://a:1, true, http://b:1 https://b:2, '[https://b:2]'",
    "https://a:1, true, http://b:1, '[https://b:1]'",
    "https://a:1, true, unix://b:1, '[unix://b:1]'",
    "https://a:1, false, http://b:1 https://b:2, '[http://b:1, https://b:2]'",
    "http://a:1, true, http://b:1 https://b:2, '[http://b:1, https://b:2]'",
  })
  void a_login_with_tls_keeps_it_at_the_addresses_of_members(
      String given, boolean login, String urls, String expected) {
    var options = login ? ClientOptions.of(given).withUser("root", "p") : ClientOptions.of(given);
    var member = Member.newBuilder().addAllClientURLs(List.of(urls.split(" ", -1))).build();
    assertThat(ClientCommand.endpointsOf(member, options)).hasToString(expected);
  }
}
