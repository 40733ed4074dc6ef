package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.finding;
import static io.concordkv.inspection.cluster.ClusterFacts.name;

import io.concordkv.node.admission.KeyspaceOverload;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.Finding.Severity;
import io.concordkv.proto.v1.MemberReport;
import java.util.List;
import java.util.stream.Stream;

/// The findings about keyspaces that overload a member or exceed their rate limit. A member reports
/// them as conditions, whose text begins with the name of the keyspace and a colon.
final class OverloadChecks {
  private static final String OVERLOAD = "overload";
  private static final String RATE_LIMIT = "rate_limit";
  private static final int MAX_REPORTED = 10;

  private OverloadChecks() {}

  /// Adds the overloads of this member.
  static void report(List<KeyspaceOverload> overloads, ShardMap map, MemberReport.Builder report) {

    for (boolean byLimit : List.of(false, true)) {
      overloads.stream()
          .filter(overload -> byLimit == (overload.exceeded() != null))
          .limit(MAX_REPORTED)
          .forEach(overload -> {
            var keyspace = map.keyspace(overload.keyspace());
            if (keyspace != null) {
              report
                  .addConditionsBuilder()
                  .setKind(byLimit ? RATE_LIMIT : OVERLOAD)
                  .setText(keyspace.name() + ": " + cause(overload));
            }
          });
    }
  }

  private static String cause(KeyspaceOverload overload) {
    var limit = overload.exceeded();
    var waits = "Its calls have waited up to %d ms in the queue.".formatted(overload.waitMillis());
    var text =
        limit == null
            ? waits
            : "The limit is %d calls a second. %s"
                .formatted(
                    limit.callsPerSecond(),
                    limit.reportOnly() ? "It is not enforced, only reported." : waits);
    return overload.client().isEmpty()
        ? text
        : "%s Its busiest client is %s, with %d%% of its load."
            .formatted(text, overload.client(), overload.clientPercent());
  }

  static Stream<Finding.Builder> overload(ClusterFacts facts) {
    return of(
        facts,
        OVERLOAD,
        Severity.WARNING,
        "sends more calls than %s can serve",
        "Other keyspaces keep their fair share. Slow that client down, give the members more processors, or set a limit with concord keyspace alter %s --rate-limit=CALLS.");
  }

  static Stream<Finding.Builder> rateLimit(ClusterFacts facts) {
    return of(
        facts,
        RATE_LIMIT,
        Severity.NOTICE,
        "exceeds its rate limit at %s",
        "Slow that client down, or raise the limit with concord keyspace alter %s --rate-limit=CALLS.");
  }

  /// @param summary has a place for the member
  /// @param remedy has a place for the keyspace
  static Stream<Finding.Builder> of(
      ClusterFacts facts, String kind, Severity severity, String summary, String remedy) {
    return facts
        .reporting()
        .flatMap(member ->
            ConditionChecks.texts(member, kind)
                .map(text -> text.split(": ", 2))
                .filter(parts -> parts.length == 2)
                .map(parts ->
                    finding(
                            kind.replace('_', '-'),
                            severity,
                            "The keyspace " + parts[0] + " " + summary.replace("%s", name(member)))
                        .setMember(member.getId())
                        .setKeyspace(parts[0])
                        .setCause(parts[1])
                        .setRemedy(remedy.replace("%s", parts[0]))));
  }
}
