package io.concordkv.cli.print;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.print.MemberOverview.Row;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import java.io.ByteArrayOutputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

final class MemberOverviewTest {
  @Test
  void long_names_and_large_numbers_fit_100_columns() {
    var status =
        StatusResponse.newBuilder()
            .setVersion("3.7.1-a-long-suffix")
            .setDbSize(999_000_000_000L)
            .setRaftTerm(999_999)
            .setRaftIndex(999_999_999_999L)
            .setIsWitness(true)
            .addErrors("etcdserver: no leader")
            .build();
    var url = "https://concord-0.concord-members.default.svc.cluster.local:2379";
    var bytes = new ByteArrayOutputStream();
    var out = new ResultOutput(bytes);
    MemberOverview.print(
        out,
        List.of(
            new Row("n".repeat(60) + "-0", url, status),
            new Row("dead", url, null),
            new Row("8e9e05c52164694d", "", null)));
    out.flush();

    var text = bytes.toString(UTF_8);
    assertThat(text.lines()).allMatch(line -> line.length() <= 100);
    assertThat(text)
        .contains(
            "witness", "no answer", "unstarted", "n-0 │", ":2379 │", "-0: etcdserver: no leader");
  }
}
