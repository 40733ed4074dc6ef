package io.concordkv.tls.context;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.tls.TlsSettings;
import io.netty.channel.embedded.EmbeddedChannel;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

final class JdkHandlerTest {
  @Test
  void a_failure_reaches_the_end_of_the_pipeline_only_while_the_connection_is_open()
      throws Exception {
    var channel = new EmbeddedChannel();
    var handler =
        TlsContext.client(TlsSettings.DEFAULT, "host", true, ignored -> {}).handler(channel);
    var context = channel.pipeline().addLast(handler).context(handler);
    var failure = new SSLHandshakeException("Empty client certificate chain");

    handler.exceptionCaught(context, failure);
    assertThatThrownBy(channel::checkException).isSameAs(failure);

    channel.unsafe().close(channel.newPromise());
    channel.runPendingTasks();
    handler.exceptionCaught(context, failure);
    assertThatCode(channel::finishAndReleaseAll).doesNotThrowAnyException();
  }
}
