package io.concordkv.inspection.cluster;

import io.concordkv.edge.secure.MemberTls;
import io.concordkv.edge.secure.MemberTls.NamedFiles;
import io.concordkv.proto.v1.CertificateExpiry;
import io.concordkv.proto.v1.MemberReport;
import io.concordkv.tls.context.TlsContext;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The state of this member's certificates. Its methods read the files, so they block. Thread-safe.
public final class OwnCertificates {
  private static final Logger LOG = LoggerFactory.getLogger(OwnCertificates.class);

  private final List<NamedFiles> files = new ArrayList<>();
  private final MemberTls member;
  private volatile Optional<String> latestRejection = Optional.empty();

  /// @param clients the context of the ports for clients, or null if they have no TLS
  public OwnCertificates(@Nullable TlsContext clients, MemberTls member) {
    this.member = member;
    if (clients != null) {
      files.add(new NamedFiles("cert-file", "trusted-ca-file", clients));
    }
    files.addAll(member.files());
  }

  List<CertificateExpiry> expiries() {
    var earliest = new TreeMap<String, Long>();
    for (var each : files) {
      var expiry = each.context().expiry();
      add(earliest, each.certificateSetting(), expiry.chain());
      add(earliest, each.authoritySetting(), expiry.authority());
    }
    return earliest.entrySet().stream()
        .map(each ->
            CertificateExpiry.newBuilder()
                .setSetting(each.getKey())
                .setExpiryMillis(each.getValue())
                .build())
        .toList();
  }

  private static void add(Map<String, Long> earliest, String setting, @Nullable Instant expiry) {
    if (expiry != null) {
      earliest.merge(setting, expiry.toEpochMilli(), Math::min);
    }
  }

  /// Checks all files. Returns a report with only their expiries and their problem.
  MemberReport.Builder report() {
    checkPeerRules();
    var report = MemberReport.newBuilder().addAllCertificates(expiries());
    fileProblem()
        .ifPresent(why -> report.addConditionsBuilder().setKind(MemberTls.UNUSABLE).setText(why));
    return report;
  }

  private Optional<String> fileProblem() {
    return files.stream().flatMap(each -> each.context().fileProblem().stream()).findFirst();
  }

  /// Whether the member could not start with its files, or its peers would reject it.
  boolean hasProblem() {
    return latestRejection.isPresent() || fileProblem().isPresent();
  }

  boolean hasPeerRules() {
    return member.peerRules() != null;
  }

  /// Adds the result of the latest check of the peer rules. It does not block.
  void addRejection(MemberReport.Builder report) {
    latestRejection.ifPresent(
        why -> report.addConditionsBuilder().setKind(MemberTls.REJECTED).setText(why));
  }

  /// Checks whether other members would reject this one, and logs each change of the result.
  synchronized void checkPeerRules() {
    var rules = member.peerRules();
    var rejection = rules == null ? Optional.<String>empty() : rules.rejection();
    if (!latestRejection.equals(rejection)) {
      latestRejection = rejection;
      rejection.ifPresentOrElse(
          why ->
              LOG.warn(
                  "peers tls its peers would reject this member's certificate in new connections: {}. Fix the files before any member restarts",
                  why),
          () -> LOG.info("peers tls this member's certificate passes the peer rules again"));
    }
  }
}
