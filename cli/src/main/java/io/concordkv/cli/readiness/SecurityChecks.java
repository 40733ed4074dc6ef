package io.concordkv.cli.readiness;

import static io.concordkv.cli.readiness.CheckResult.failed;
import static io.concordkv.cli.readiness.CheckResult.listed;
import static io.concordkv.cli.readiness.CheckResult.passed;
import static io.concordkv.cli.readiness.MemberRule.isSet;
import static io.concordkv.cli.readiness.MemberRule.text;
import static io.concordkv.member.config.ServerSetting.CERT_FILE;
import static io.concordkv.member.config.ServerSetting.KEYSPACE_LISTEN;
import static io.concordkv.member.config.ServerSetting.LISTEN_CLIENT_HTTP_URLS;
import static io.concordkv.member.config.ServerSetting.LISTEN_CLIENT_URLS;
import static io.concordkv.member.config.ServerSetting.LISTEN_PEER_URLS;
import static io.concordkv.member.config.ServerSetting.PEER_CERT_FILE;
import static io.concordkv.member.config.ServerSetting.PEER_TRUSTED_CA_FILE;

import io.concordkv.proto.v1.MemberDescription;
import java.util.Locale;
import java.util.stream.Stream;

/// The checks that only the intended people and programs reach the data.
final class SecurityChecks {
  private SecurityChecks() {}

  static CheckResult clientTls(ProductionFacts facts) {
    return MemberRule.all(
        facts,
        "All client ports use TLS.",
        new MemberRule(
            "Clients can connect to %s without TLS.",
            "Use only https:// in --listen-client-urls, --listen-client-http-urls and --keyspace-listen.",
            report ->
                Stream.of(LISTEN_CLIENT_URLS, LISTEN_CLIENT_HTTP_URLS, KEYSPACE_LISTEN)
                    .noneMatch(setting -> hasPlainUrl(text(report, setting)))),
        new MemberRule(
            "Clients cannot verify %s.",
            "Set --cert-file and --key-file to a certificate from your CA.",
            report -> isSet(report, CERT_FILE)));
  }

  static CheckResult peerTls(ProductionFacts facts) {
    var members = facts.diagnosis().getCluster().getMembersList();
    var plain =
        members.stream()
            .filter(
                member -> member.getPeerUrlsList().stream().anyMatch(SecurityChecks::hasPlainUrl))
            .map(MemberRule::name)
            .toList();
    var advertised =
        plain.isEmpty()
            ? passed(
                "Members use mutual TLS."
                    + (members.stream().anyMatch(SecurityChecks::isWitness)
                        ? " A witness reports no settings, so only its URLs were checked."
                        : ""))
            : failed(
                "The peer URLs of " + listed(plain) + " have no TLS.",
                "Change them to https:// with concord member update.");
    return advertised.and(
        MemberRule.all(
            facts,
            "",
            new MemberRule(
                "Any program can connect to %s as a member.",
                "Use only https:// in --listen-peer-urls, and set --peer-cert-file, --peer-key-file and --peer-trusted-ca-file.",
                report ->
                    !hasPlainUrl(text(report, LISTEN_PEER_URLS))
                        && isSet(report, PEER_CERT_FILE)
                        && isSet(report, PEER_TRUSTED_CA_FILE))));
  }

  private static boolean isWitness(MemberDescription member) {
    return member.getType() == MemberDescription.Type.WITNESS;
  }

  /// Whether a list of URLs has one for TCP without TLS.
  static boolean hasPlainUrl(String urls) {
    return urls.toLowerCase(Locale.ROOT).contains("http://");
  }

  static CheckResult users(ProductionFacts facts) {
    return facts.diagnosis().getCluster().getAuthentication()
        ? passed("Clients must log in.")
        : failed(
            "Authentication is off, so any client may read and change everything.",
            "Run concord user add root, and then concord auth enable.");
  }

  static CheckResult webPages(ProductionFacts facts) {
    return MemberRule.all(
        facts,
        "Web pages of other origins cannot call the JSON gateway.",
        new MemberRule(
            "Any web page in a browser can call %s.",
            "Restart them without --cors, or with the origins of your own pages.",
            report -> !report.getOpenToWebPages()));
  }
}
