package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.finding;

import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.Finding.Severity;
import io.concordkv.proto.v1.MemberReport;
import java.util.HashSet;
import java.util.stream.Stream;

/// The findings about shadows of etcd. A member reports them as conditions, whose text begins with
/// the name of the keyspace and a colon.
public final class ShadowChecks {
  private static final String KIND = "shadow";

  private ShadowChecks() {}

  /// Adds the problem of a shadow to the report of a member.
  public static void report(String keyspace, String problem, MemberReport.Builder report) {
    report.addConditionsBuilder().setKind(KIND).setText(keyspace + ": " + problem);
  }

  static Stream<Finding.Builder> problems(ClusterFacts facts) {
    var named = new HashSet<String>();
    return facts
        .reporting()
        .flatMap(member -> ConditionChecks.texts(member, KIND))
        .map(text -> text.split(": ", 2))
        .filter(parts -> parts.length == 2 && named.add(parts[0]))
        .map(parts ->
            finding(
                    "shadow-failing",
                    Severity.WARNING,
                    "The shadow of etcd in " + parts[0] + " has a problem")
                .setKeyspace(parts[0])
                .setCause("The problem is: " + parts[1] + ".")
                .setRemedy("Read its report, which has the details: docs/operate/shadow.md.")
                .setCommand("concord --keyspace=" + parts[0] + " shadow status"));
  }
}
