package io.concordkv.edge.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.command.BindingHolder;
import io.concordkv.node.command.WriteKey;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.v1.BindKeyRequest;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The headers with the idempotency key of a write, and with the age of a resent one.
public final class IdempotencyHeaders {
  /// The name of the header for a key in printable ASCII.
  public static final String NAME = "idempotency-key";

  private static final Metadata.Key<String> TEXT =
      Metadata.Key.of(NAME, Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<byte[]> BINARY =
      Metadata.Key.of(NAME + Metadata.BINARY_HEADER_SUFFIX, Metadata.BINARY_BYTE_MARSHALLER);
  private static final Metadata.Key<String> AGE =
      Metadata.Key.of("concord-resent-after", Metadata.ASCII_STRING_MARSHALLER);

  /// The methods that only members with idempotency keys have.
  private static final Set<String> REQUIRING =
      Set.of(
          KeyedKVGrpc.getPutMethod().getFullMethodName(),
          KeyedKVGrpc.getDeleteRangeMethod().getFullMethodName(),
          KeyedKVGrpc.getTxnMethod().getFullMethodName(),
          StoreGrpc.getKeyedCommitMethod().getFullMethodName());

  private static final Set<String> ACCEPTING =
      Set.of(
          KVGrpc.getPutMethod().getFullMethodName(),
          KVGrpc.getDeleteRangeMethod().getFullMethodName(),
          KVGrpc.getTxnMethod().getFullMethodName(),
          StoreGrpc.getCommitMethod().getFullMethodName());

  private IdempotencyHeaders() {}

  /// Removes the key from the calls of other methods. Locks and elections pass their headers on to
  /// several writes of their own.
  public static void restrict(MethodDescriptor<?, ?> method, Metadata headers) {
    var name = method.getFullMethodName();
    if (!ACCEPTING.contains(name) && !REQUIRING.contains(name)) {
      headers.discardAll(TEXT);
      headers.discardAll(BINARY);
    }
  }

  /// Adds the value of the HTTP header, which may be in quotes and in UTF-8.
  public static void addFromHttp(String value, Metadata headers) {
    boolean quoted = value.length() >= 2 && value.startsWith("\"") && value.endsWith("\"");
    headers.put(
        BINARY, (quoted ? value.substring(1, value.length() - 1) : value).getBytes(ISO_8859_1));
  }

  /// Returns the key of a call; null if it has none.
  ///
  /// @throws ConcordException if it is invalid, or if the method requires one
  public static @Nullable IdempotencyKey of(MethodDescriptor<?, ?> method, Metadata headers) {
    boolean required = REQUIRING.contains(method.getFullMethodName());
    var text = key(headers);
    if (text == null) {
      if (required) {
        throw IdempotencyKey.invalid("this method needs the header " + NAME);
      }
      return null;
    }
    var age = headers.get(AGE);
    if (age != null && !age.matches("[0-9]{1,12}")) {
      throw IdempotencyKey.invalid("the header " + AGE.name() + " is a number of milliseconds");
    }
    var key = IdempotencyKey.parse(text, age == null ? IdempotencyKey.FIRST : Long.parseLong(age));
    // An application asks again with the key of an error.
    return required && age == null && !key.isChosen()
        ? key.askedAgain(System.currentTimeMillis())
        : key;
  }

  /// Returns the key of a request that binds it.
  ///
  /// @throws ConcordException unless it is a valid chosen key
  public static IdempotencyKey binding(BindKeyRequest request) {
    long ageMillis = request.getResent() ? 0 : IdempotencyKey.FIRST;
    var key = IdempotencyKey.parse(ByteStrings.of(request.getIdempotencyKey()), ageMillis);
    if (!key.isChosen()) {
      throw IdempotencyKey.invalid("a generated key needs no binding");
    }
    var holder =
        request.getHolder() == 0
            ? null
            : new BindingHolder(request.getHolder(), request.getRelease());
    return key.binding(WriteKey.fingerprint(request.getFingerprint()), holder);
  }

  private static @Nullable Bytes key(Metadata headers) {
    var texts = headers.getAll(TEXT);
    var binaries = headers.getAll(BINARY);
    if (texts == null && binaries == null) {
      return null;
    }
    var keys = new ArrayList<Bytes>(1);
    if (texts != null) {
      texts.forEach(text -> keys.add(ascii(text)));
    }
    if (binaries != null) {
      binaries.forEach(bytes -> keys.add(Bytes.wrap(bytes)));
    }
    if (keys.size() > 1) {
      throw IdempotencyKey.invalid("a request has only one");
    }
    return keys.getFirst();
  }

  /// gRPC replaces all other bytes by one character, so different keys would become equal.
  private static Bytes ascii(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) < ' ' || text.charAt(i) > '~') {
        throw IdempotencyKey.invalid("send other text than printable ASCII as " + BINARY.name());
      }
    }
    return Bytes.of(text);
  }
}
