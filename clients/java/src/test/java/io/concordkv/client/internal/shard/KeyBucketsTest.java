package io.concordkv.client.internal.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.Partitioning;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class KeyBucketsTest {
  @Test
  void buckets_match_the_vectors_of_the_client_contract() throws IOException {
    var file = Path.of(System.getProperty("concord.root", "../.."), "clients/contract/buckets.tsv");
    var lines = Files.readAllLines(file).stream().filter(line -> !line.startsWith("#")).toList();

    assertThat(lines).isNotEmpty();
    for (var line : lines) {
      var row = line.split("\t", -1);
      var partitioning =
          Partitioning.newBuilder()
              .setInput(Partitioning.Input.valueOf(row[0]))
              .setPathParts(Integer.parseInt(row[1]));
      var bucket = new KeyBuckets(partitioning.build()).common(bytes(row[2]), bytes(row[3]));
      assertThat(bucket.isEmpty() ? "-" : Integer.toString(bucket.getAsInt()))
          .as(line)
          .isEqualTo(row[5]);
    }
  }

  private static ByteString bytes(String escaped) {
    var charset = StandardCharsets.ISO_8859_1;
    return ByteString.copyFrom(URLDecoder.decode(escaped, charset).getBytes(charset));
  }
}
