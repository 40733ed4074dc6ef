package io.concordkv.client.internal.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.client.ContractTables;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.Add;
import java.net.URLDecoder;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class AtomicAddsTest {
  static Stream<String> rows() {
    return ContractTables.rows("adds.tsv");
  }

  @ParameterizedTest
  @MethodSource("rows")
  void a_row_of_the_contract_holds(String row) {
    var columns = row.split("\t", -1);
    var result =
        switch (columns[0]) {
          case "sum" -> sum(columns[1], parse(columns[2]));
          case "merge" -> {
            var merged = Optional.of(parse(columns[1]));
            for (var next : columns[2].split(" ", -1)) {
              merged = merged.flatMap(earlier -> AtomicAdds.merge(earlier, parse(next)));
            }
            yield merged.map(ContractTables::text).orElse("read");
          }
          default -> throw new AssertionError("unknown row " + row);
        };
    assertThat(result).isEqualTo(columns[3]);
  }

  @Test
  void a_ttl_is_rounded_up_to_seconds() {
    assertThat(Stream.of(1, 1000, 1001).map(Duration::ofMillis))
        .map(AtomicAdds::ttlSeconds)
        .containsExactly(1L, 1L, 2L);
  }

  private static String sum(String value, Add add) {
    var stored = KeyValue.newBuilder().setModRevision(value.equals("missing") ? 0 : 1);
    if (!value.equals("missing") && !value.equals("empty")) {
      stored.setValue(ByteString.copyFromUtf8(URLDecoder.decode(value, UTF_8)));
    }
    try {
      return AtomicAdds.apply(add, stored.build()).getValue().toStringUtf8();
    } catch (AtomicAdds.Failure failure) {
      return ErrorNames.of(failure);
    }
  }

  private static Add parse(String text) {
    var add = ContractTables.Sum.parse(text);
    var key = ByteString.copyFromUtf8("k");
    return AtomicAdds.of(key, add.delta(), add.options());
  }
}
