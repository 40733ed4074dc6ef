package io.concordkv.series.prometheus;

import io.concordkv.base.codec.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// The tokens of recent logins by HTTP Basic to one keyspace. Without them, each request would cost
/// a password hash and a log entry. Any thread may call it.
public final class BasicLogins {
  private static final int MAX_TOKENS = 256;

  /// By the keyed hash of the header, so that no password stays in memory.
  private final LinkedHashMap<String, String> tokens = new LinkedHashMap<>();

  private final long salt = ThreadLocalRandom.current().nextLong();

  synchronized @Nullable String find(String header) {
    return tokens.get(hash(header));
  }

  synchronized void remember(String header, String token) {
    tokens.putLast(hash(header), token);
    if (tokens.size() > MAX_TOKENS) {
      tokens.pollFirstEntry();
    }
  }

  private String hash(String header) {
    return HexFormat.of()
        .formatHex(Sha256.start().digest((salt + header).getBytes(StandardCharsets.UTF_8)));
  }
}
