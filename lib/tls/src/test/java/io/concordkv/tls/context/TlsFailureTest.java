package io.concordkv.tls.context;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

final class TlsFailureTest {
  @Test
  void a_closed_connection_has_a_reason() {
    assertThat(TlsFailure.reason(new ClosedChannelException())).contains("was closed");
  }
}
