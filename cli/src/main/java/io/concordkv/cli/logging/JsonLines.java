package io.concordkv.cli.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import io.concordkv.member.print.JsonText;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Pattern;

/// Writes log lines in the JSON format of etcd: `level`, `ts`, `caller` and `msg`. The pairs
/// `name=value` at the end of a message become fields of their own.
final class JsonLines extends EncoderBase<ILoggingEvent> {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSX", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private static final Pattern PAIR = Pattern.compile(" ([a-z][a-z-]*)=(\"[^\"]*\"|[^ \"]*)");
  private static final Pattern PAIRS =
      Pattern.compile("(?:" + PAIR.pattern() + ")+$", Pattern.DOTALL);

  @Override
  public byte[] headerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] footerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    return (line(event) + "\n").getBytes(StandardCharsets.UTF_8);
  }

  static String line(ILoggingEvent event) {
    var name = event.getLoggerName();
    var instant = event.getInstant();
    var json =
        new JsonText()
            .open('{')
            .name("level")
            .string(event.getLevel().toString().toLowerCase(Locale.ROOT))
            .name("ts")
            .string(TIME.format(instant == null ? Instant.EPOCH : instant))
            .name("caller")
            .string(name.substring(name.lastIndexOf('.') + 1));
    var message = event.getFormattedMessage();
    var pairs = PAIRS.matcher(message);
    if (pairs.find() && pairs.start() > 0) {
      json.name("msg").string(message.substring(0, pairs.start()));
      PAIR.matcher(pairs.group())
          .results()
          .forEach(pair -> json.name(pair.group(1)).string(unquoted(pair.group(2))));
    } else {
      json.name("msg").string(message);
    }
    if (event.getThrowableProxy() != null) {
      json.name("stacktrace").string(ThrowableProxyUtil.asString(event.getThrowableProxy()));
    }
    return json.close('}').toString();
  }

  private static String unquoted(String value) {
    return value.startsWith("\"") ? value.substring(1, value.length() - 1) : value;
  }
}
