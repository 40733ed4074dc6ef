package io.concordkv.client.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.ContractTables;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class ScanPagesTest {
  static Stream<String> rows() {
    return ContractTables.rows("pages.tsv");
  }

  @ParameterizedTest
  @MethodSource("rows")
  void a_row_of_the_contract_holds(String row) {
    var columns = row.split("\t", -1);
    var first = ScanPages.firstRequest(PrefixRange.of("k"), 1).toBuilder().setRevision(7);
    var rejection = Status.RESOURCE_EXHAUSTED.asRuntimeException(ErrorNames.trailers(columns[2]));
    var limits = new StringJoiner(",");
    String result;
    try {
      var page =
          ScanPages.read(
              request -> {
                assertThat(request).isEqualTo(first.setLimit(request.getLimit()).build());
                limits.add(Long.toString(request.getLimit()));
                if (request.getLimit() > Long.parseLong(columns[1])) {
                  throw rejection;
                }
                return RangeResponse.newBuilder().setCount(request.getLimit()).build();
              },
              first.setLimit(Long.parseLong(columns[0])).build());
      assertThat(page.getCount()).isEqualTo(first.getLimit());
      result = "page";
    } catch (StatusRuntimeException failure) {
      assertThat(failure).isSameAs(rejection);
      result = "error";
    }
    assertThat(columns).hasSize(5).endsWith(limits.toString(), result);
  }
}
