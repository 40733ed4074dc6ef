package io.concordkv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;

/// Valid and damaged messages in frames of any size, compared with a model that reads all bytes at
/// once.
final class RequestDecodingProperty {
  private static final int CASES = 5000;
  private static final int LIMIT_BYTES = 300;
  private static final String REFUSED = "refused";
  private static final String INCOMPLETE = "incomplete";

  @Test
  void the_reader_agrees_with_the_model() throws IOException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("fuzz.seconds", 0));
    for (int seed = 0; seed < CASES || System.nanoTime() - end < 0; seed++) {
      var random = new Random(seed);
      boolean gzip = random.nextInt(4) > 0;
      var bytes = stream(random);
      assertThat(read(bytes, gzip, random)).as("seed %d", seed).isEqualTo(model(bytes, gzip));
    }
  }

  private static byte[] stream(Random random) throws IOException {
    var out = new ByteArrayOutputStream();
    for (int left = random.nextInt(6); left > 0; left--) {
      int size = random.nextBoolean() ? random.nextInt(8) : LIMIT_BYTES - 30 + random.nextInt(33);
      var message = new byte[size];
      for (int i = 0; i < size; i++) {
        message[i] = (byte) random.nextInt(3);
      }
      boolean compressed = random.nextInt(4) == 0;
      out.write(
          WiredClient.framed(
              compressed ? 1 : 0, compressed ? NetworkCallTest.gzip(message) : message));
    }
    var bytes = out.toByteArray();
    for (int left = random.nextInt(3); left > 0 && bytes.length > 0; left--) {
      int at = random.nextInt(random.nextBoolean() ? bytes.length : Math.min(20, bytes.length));
      bytes[at] = (byte) (bytes[at] ^ (1 << random.nextInt(8)));
    }
    return random.nextInt(4) == 0 ? Arrays.copyOf(bytes, random.nextInt(bytes.length + 1)) : bytes;
  }

  private static List<String> read(byte[] bytes, boolean gzip, Random random) throws IOException {
    var reader = new RequestReader(LIMIT_BYTES, gzip);
    var found = new ArrayList<String>();
    try {
      for (int at = 0; at < bytes.length; ) {
        int end = Math.min(bytes.length, at + random.nextInt(random.nextBoolean() ? 4 : 400));
        reader.add(Arrays.copyOfRange(bytes, at, end));
        at = end;
        while ((at == bytes.length || random.nextBoolean()) && reader.hasMessage()) {
          found.add(HexFormat.of().formatHex(reader.take(_ -> {})));
        }
        assertThat(reader.memoryBytes()).isGreaterThanOrEqualTo(reader.unreadBytes());
      }
      if (reader.isEmpty()) {
        assertThat(reader.memoryBytes()).isZero();
      } else {
        found.add(INCOMPLETE);
      }
    } catch (StatusException e) {
      found.add(REFUSED);
    }
    return found;
  }

  private static List<String> model(byte[] bytes, boolean gzip) {
    var found = new ArrayList<String>();
    var in = ByteBuffer.wrap(bytes);
    while (in.hasRemaining()) {
      var next = next(in, gzip);
      found.add(next);
      if (next.equals(REFUSED) || next.equals(INCOMPLETE)) {
        break;
      }
    }
    return found;
  }

  private static String next(ByteBuffer in, boolean gzip) {
    if (in.remaining() < 5) {
      return INCOMPLETE;
    }
    byte flag = in.get();
    long length = Integer.toUnsignedLong(in.getInt());
    if (length > LIMIT_BYTES || !(flag == 0 || (flag == 1 && gzip))) {
      return REFUSED;
    } else if (length > in.remaining()) {
      return INCOMPLETE;
    }
    var message = new byte[(int) length];
    in.get(message);
    try (var raw = new ByteArrayInputStream(message);
        var plain = flag == 0 ? raw : new GZIPInputStream(raw)) {
      var all = plain.readAllBytes();
      return all.length > LIMIT_BYTES ? REFUSED : HexFormat.of().formatHex(all);
    } catch (IOException e) {
      return REFUSED;
    }
  }
}
