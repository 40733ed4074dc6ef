package io.concordkv.member.join;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.real.RealEnv;
import io.concordkv.node.join.JoinMessage;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.function.UnaryOperator;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// Turns join messages into paths and responses of the peer port, and authenticates them with the
/// shared secret. A response is valid only for its request. Thread-safe.
final class JoinSeal {
  static final String PATH = "/join/v1/";

  /// The response to a request without a valid signature.
  static final String DENIED = "\"denied\"";

  private static final String ALGORITHM = "HmacSHA256";
  private static final int SIGNATURE_BYTES = 32;
  private static final int NONCE_BYTES = 16;

  private final SecretKeySpec key;

  /// @param secret the join secret, or empty if certificates are the only proof
  JoinSeal(String secret) {
    key = new SecretKeySpec(("join " + secret).getBytes(StandardCharsets.UTF_8), ALGORITHM);
  }

  String path(JoinMessage request) {
    return PATH + seal("", request);
  }

  /// The response to `path`, or an empty text if it is no request for a join.
  String answer(String path, UnaryOperator<JoinMessage> handler) {
    if (!path.startsWith(PATH)) {
      return "";
    }
    var request = open("", path.substring(PATH.length()));
    return request == null ? DENIED : '"' + seal(path, handler.apply(request)) + '"';
  }

  /// Returns the message in `text`, or null if that is no authentic response to `path`.
  @Nullable JoinMessage response(String path, String text) {
    return open(path, text.strip().replace("\"", ""));
  }

  private String seal(String context, JoinMessage message) {
    var signed = Bytes.wrap(RealEnv.randomBytes(NONCE_BYTES)).plus(message.encode());
    var all = Bytes.wrap(signature(context, signed)).plus(signed);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(all.toArray());
  }

  private @Nullable JoinMessage open(String context, String text) {
    try {
      var in = new ByteReader(Bytes.wrap(Base64.getUrlDecoder().decode(text)));
      var given = in.raw(SIGNATURE_BYTES).toArray();
      var signed = in.rest();
      return MessageDigest.isEqual(given, signature(context, signed))
          ? JoinMessage.decode(signed.slice(NONCE_BYTES))
          : null;
    } catch (IllegalArgumentException | IndexOutOfBoundsException | CorruptionError malformed) {
      return null;
    }
  }

  private byte[] signature(String context, Bytes signed) {
    try {
      var mac = Mac.getInstance(ALGORITHM);
      mac.init(key);
      mac.update((context + "\n").getBytes(StandardCharsets.UTF_8));
      return mac.doFinal(signed.toArray());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has " + ALGORITHM, e);
    }
  }
}
