package io.concordkv.inspection.cluster;

import static io.concordkv.inspection.cluster.ClusterFacts.counted;
import static io.concordkv.inspection.cluster.ClusterFacts.finding;
import static io.concordkv.inspection.cluster.ClusterFacts.name;
import static io.concordkv.proto.v1.Finding.Severity.SERIOUS;
import static io.concordkv.proto.v1.Finding.Severity.WARNING;

import io.concordkv.edge.secure.MemberTls;
import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.MemberDescription;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The findings about the certificates of members.
final class CertificateChecks {
  private static final Duration EXPIRY_NOTICE = Duration.ofDays(14);

  private CertificateChecks() {}

  static Stream<Finding.Builder> rejected(ClusterFacts facts) {
    return condition(
        facts,
        MemberTls.REJECTED,
        "The other members would reject the certificate of %s",
        "Open connections continue, but new ones fail: ");
  }

  static Stream<Finding.Builder> unusable(ClusterFacts facts) {
    return condition(
        facts,
        MemberTls.UNUSABLE,
        "%s could not start with its current TLS files",
        "It still uses the previous certificates, because ");
  }

  private static Stream<Finding.Builder> condition(
      ClusterFacts facts, String kind, String summary, String cause) {
    return facts
        .reporting()
        .flatMap(member ->
            ConditionChecks.texts(member, kind)
                .map(text ->
                    finding(kind.replace('_', '-'), WARNING, summary.replace("%s", name(member)))
                        .setMember(member.getId())
                        .setCause(cause + text + ".")
                        .setRemedy(
                            "Fix its files, or restore the previous ones, before you stop a member."
                                + " It reads them without a restart.")));
  }

  /// One certificate is often in several chains, so equal times share a finding.
  static Stream<Finding.Builder> expiry(ClusterFacts facts) {
    return facts
        .reporting()
        .flatMap(member -> {
          var flags = new TreeMap<Long, List<String>>();
          for (var each : member.getReport().getCertificatesList()) {
            flags
                .computeIfAbsent(each.getExpiryMillis(), _ -> new ArrayList<>())
                .add("--" + each.getSetting());
          }
          long limit = member.getReport().getTimeMillis() + EXPIRY_NOTICE.toMillis();
          return flags.headMap(limit).entrySet().stream()
              .map(each -> expiry(member, each.getKey(), each.getValue()));
        });
  }

  private static Finding.Builder expiry(
      MemberDescription member, long expiryMillis, List<String> flags) {
    var left = Duration.ofMillis(expiryMillis - member.getReport().getTimeMillis());
    var when =
        left.isNegative()
            ? "has expired"
            : "expires in "
                + (left.toDays() > 0 ? counted(left.toDays(), "day") : "less than a day");
    return finding(
            "certificate-expiry",
            left.isNegative() ? SERIOUS : WARNING,
            "A certificate of %s %s".formatted(name(member), when))
        .setMember(member.getId())
        .setCause(
            "A certificate in the chain of %s is valid until %s. New connections fail after that."
                .formatted(String.join(", ", flags), Instant.ofEpochMilli(expiryMillis)))
        .setRemedy(
            flags.stream().anyMatch(flag -> flag.endsWith("-ca-file"))
                ? "It is a CA. Follow \"Replacing a CA\" in docs/operate/security.md, which needs no restart."
                : "Replace the certificate, its intermediate CAs and its key. The member reads the new files without a restart.");
  }
}
