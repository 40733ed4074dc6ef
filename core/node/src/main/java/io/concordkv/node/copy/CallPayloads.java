package io.concordkv.node.copy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.journal.CopyErrors;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/// Connects completions to encoded requests and responses.
public final class CallPayloads {
  private CallPayloads() {}

  public static Bytes encode(Consumer<ByteWriter> content) {
    var out = new ByteWriter();
    content.accept(out);
    return out.finish();
  }

  /// A response that cannot be decoded fails `reply`.
  public static <T> Completion<Bytes> decoding(Function<ByteReader, T> read, Completion<T> reply) {
    return reply.after(encoded -> {
      T value;
      try {
        value = CopyErrors.decode(encoded, read);
      } catch (ConcordException invalid) {
        reply.failed(invalid);
        return;
      }
      reply.done(value);
    });
  }

  public static <T> Completion<T> encoding(
      BiConsumer<T, ByteWriter> write, Completion<Bytes> reply) {
    return reply.after(value -> reply.done(encode(out -> write.accept(value, out))));
  }

  /// Responds without content.
  public static <T> Completion<T> empty(Completion<Bytes> reply) {
    return reply.after(_ -> reply.done(Bytes.EMPTY));
  }

  /// Runs `task`, which throws a [ConcordException] to fail `reply`.
  public static void attempt(Completion<?> reply, Runnable task) {
    try {
      task.run();
    } catch (ConcordException refused) {
      reply.failed(refused);
    }
  }
}
