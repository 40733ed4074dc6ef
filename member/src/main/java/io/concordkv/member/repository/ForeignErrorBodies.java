package io.concordkv.member.repository;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Optional;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;

/// Turns the error page of a proxy or gateway into the message of an S3 error. The SDK would drop
/// each body that is not an error document.
final class ForeignErrorBodies implements ExecutionInterceptor {
  private static final int MAX_BYTES = 64 << 10;

  @Override
  public Optional<InputStream> modifyHttpResponseContent(
      Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
    var body = context.responseBody();
    return context.httpResponse().isSuccessful() ? body : body.map(ForeignErrorBodies::asError);
  }

  private static InputStream asError(InputStream body) {
    try (body) {
      var text = new String(body.readNBytes(MAX_BYTES), UTF_8);
      if (!text.contains("<Error")) {
        var plain = text.replaceAll("(?is)<(style|script).*?(</\\1>|$)|<[^>]*>?|[>\\p{Cc}]", " ");
        text = "<Error><Message><![CDATA[" + plain + "]]></Message></Error>";
      }
      return new ByteArrayInputStream(text.getBytes(UTF_8));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
