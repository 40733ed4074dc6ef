package io.concordkv.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ByteWriter;
import io.concordkv.base.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LoadReportTest {
  private static final Bytes WITHOUT_QUOTAS =
      new ByteWriter()
          .varint(3)
          .varint(1)
          .u64(2)
          .varint(4)
          .flag(true)
          .varint(5)
          .varint(6)
          .varint(7)
          .list(List.of(8L), ByteWriter::u64)
          .finish();

  private static LoadReport report(ShardQuota quota) {
    return new LoadReport(
        3, List.of(new LoadReport.Replica(2, 4, true, 5, 6, 7, List.of(8L), quota)));
  }

  @Test
  void quotas_follow_the_report_of_an_older_release() {
    var report = report(new ShardQuota(9, List.of(1, -2)));
    var payload = report.frame().payload();
    assertThat(payload.startsWith(WITHOUT_QUOTAS)).isTrue();
    assertThat(LoadReport.read(payload)).isEqualTo(report);
    assertThat(LoadReport.read(WITHOUT_QUOTAS)).isEqualTo(report(ShardQuota.NONE));
  }
}
