package io.concordkv.edge.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KnownMembersTest {
  @ParameterizedTest
  @CsvSource({
    "http://a:1 https://a:2 https://a:3, https://a:2",
    "unixs://a:1 http://a:2 http://a:3, http://a:2",
    "unix://a:1, null"
  })
  void calls_are_passed_on_with_tls_if_the_member_offers_it(String urls, String expected) {
    var url = KnownMembers.preferred(List.of(urls.split(" ", -1)));
    assertThat(String.valueOf(url)).isEqualTo(expected);
  }
}
