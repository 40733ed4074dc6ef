package io.concordkv.cli.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.MemberDescription.State;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StopCheckTest {
  @ParameterizedTest
  @CsvSource({
    "CONNECTED, VOTER, https://a:1, true",
    "CONNECTED, LEARNER, https://a:1, true",
    "CONNECTED, WITNESS, https://a:1, false",
    "CONNECTED, VOTER, http://a:1, false",
    "UP, VOTER, https://a:1, false",
    "DOWN, VOTER, https://a:1, false"
  })
  void a_running_member_with_tls_must_report_its_certificates(
      State state, MemberDescription.Type type, String url, boolean missing) {
    var member = MemberDescription.newBuilder().setState(state).setType(type).addPeerUrls(url);
    assertThat(StopCheck.lacksReport(member.build())).isEqualTo(missing);
  }
}
