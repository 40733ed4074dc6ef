package io.concordkv.server.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.v1.ShadowNote;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.shadow.ShadowReports;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ShadowLogTest {
  private static Map<String, ShadowStatus> sample(ShadowReport.Builder report) {
    return Map.of("k", ShadowStatus.newBuilder().setRevision(7).setReport(report).build());
  }

  @Test
  void a_loss_stays_in_the_log_after_the_shadow_has_ended() {
    var report = ShadowReport.newBuilder().setPhase(ShadowReport.Phase.SWITCHED);
    var switched = sample(report);
    var lost = sample(report.addLosses(ShadowNote.newBuilder().setText("a tenant's text")));
    var acknowledged =
        sample(report.setAcknowledged(ShadowReports.doubts(lost.values().iterator().next())));
    List<Map<String, ShadowStatus>> samples =
        List.of(Map.of(), switched, switched, lost, lost, acknowledged, Map.of());
    var lines = new ArrayList<String>();
    var log = new ShadowLog((warning, line) -> lines.add((warning ? "WARN " : "") + line));
    for (int i = 1; i < samples.size(); i++) {
      log.compare(samples.get(i - 1), samples.get(i));
    }

    assertThat(lines)
        .containsExactly(
            "shadow keyspace=k phase=switched reversed=false revision=7",
            "WARN acknowledged writes of a shadow may be missing; see `concord shadow status` keyspace=k losses=1",
            "the doubts of a shadow are acknowledged or resolved keyspace=k",
            "this member no longer has a shadow keyspace=k");
  }
}
