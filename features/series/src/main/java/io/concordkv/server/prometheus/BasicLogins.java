package io.concordkv.server.prometheus;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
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
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-256")
                  .digest((salt + header).getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
