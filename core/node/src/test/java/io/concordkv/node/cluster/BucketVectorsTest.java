package io.concordkv.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;

final class BucketVectorsTest {
  @Test
  void buckets_match_the_vectors_of_the_client_contract() throws IOException {
    var file = Path.of(System.getProperty("concord.root", "../.."), "clients/contract/buckets.tsv");
    var lines = Files.readAllLines(file).stream().filter(line -> !line.startsWith("#")).toList();

    assertThat(lines).isNotEmpty();
    for (var line : lines) {
      var row = line.split("\t", -1);
      var partitioning =
          KeyspaceDescriptor.Partitioning.hashed(
              KeyspaceDescriptor.HashInput.valueOf(row[0]), Integer.parseInt(row[1]));
      var bucket =
          new HashBuckets(partitioning).commonBucket(new Span(bytes(row[2]), bytes(row[3])));
      assertThat(Objects.toString(bucket, "-")).as(line).isEqualTo(row[5]);
    }
  }

  private static Bytes bytes(String escaped) {
    var charset = StandardCharsets.ISO_8859_1;
    return Bytes.wrap(URLDecoder.decode(escaped, charset).getBytes(charset));
  }
}
