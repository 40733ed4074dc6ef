package io.concordkv.cli.keyspace;

import io.concordkv.base.json.JsonQuoting;
import io.concordkv.client.ConcordClient;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.proto.v1.CertificateBinding;
import io.concordkv.proto.v1.CheckBindingResponse;
import io.concordkv.proto.v1.DescribeRequest;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.MemberSetting;
import io.concordkv.proto.v1.SilentMember;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Whether a bound certificate can use its keyspace at all members, and no other client can.
///
/// @param endpoints the client URLs with TLS of the voting members
/// @param gaps the problems, each with its next step
record TenantReadiness(CertificateBinding binding, List<String> endpoints, List<String> gaps) {
  /// Asks the keyspace and each member with data.
  ///
  /// @param apiServer whether the user must be able to compact the history
  /// @param keyspaces opens a client of the cluster's root for a keyspace
  static TenantReadiness of(
      ConcordClient cluster,
      Function<String, ConcordClient> keyspaces,
      String certificate,
      boolean apiServer) {
    var checked = cluster.keyspaces().checkBinding(certificate);
    var gaps = new ArrayList<>(ofUser(checked, apiServer));
    var endpoints = new ArrayList<String>();
    for (var member : members(cluster, 0)) {
      if (member.getType() == MemberDescription.Type.WITNESS) {
        continue;
      }
      var secure =
          member.getClientUrlsList().stream().filter(url -> url.startsWith("https://")).toList();
      if (member.getType() == MemberDescription.Type.VOTER) {
        endpoints.addAll(secure);
      }
      var reported =
          !member.hasReport()
              ? member
              : members(cluster, member.getId()).stream()
                  .filter(each -> each.getId() == member.getId())
                  .findAny()
                  .orElse(member);
      gaps.addAll(ofMember(reported, !secure.isEmpty(), certificate));
    }
    if (gaps.isEmpty()) {
      var name = checked.getBinding().getKeyspace();
      gaps.addAll(ofData(keyspaces.apply(name), name));
    }
    return new TenantReadiness(checked.getBinding(), endpoints, gaps);
  }

  private static List<String> ofData(ConcordClient keyspace, String name) {
    if (!keyspace.internal().shadow().status().getMode().equals(ShadowMode.OPEN.name())) {
      return List.of(
          "The keyspace is a shadow of etcd, and rejects writes. See  concord --keyspace=%s shadow status"
              .formatted(name));
    }
    return keyspace.maintenance().alarms().getAlarmsCount() == 0
        ? List.of()
        : List.of(
            "The keyspace has an alarm. See  concord --keyspace=%s alarm list".formatted(name));
  }

  private static List<MemberDescription> members(ConcordClient cluster, long settingsOf) {
    var request = DescribeRequest.newBuilder().setLimit(1).setSettingsOf(settingsOf).build();
    var described = cluster.inspection().describe(request);
    // The first call between two members also opens their connection, which can exceed the limit.
    boolean late =
        described.getSilentList().stream()
            .anyMatch(silent -> silent.getReason() == SilentMember.Reason.TIMEOUT);
    return (late ? cluster.inspection().describe(request) : described).getMembersList();
  }

  private static List<String> ofUser(CheckBindingResponse checked, boolean apiServer) {
    var keyspace = checked.getBinding().getKeyspace();
    var user = ShownText.of(checked.getBinding().getUser());
    if (!checked.getAuthentication()) {
      return List.of(
          "The keyspace has no authentication, so the certificate names no user. Run  concord keyspace alter %s --root-password"
              .formatted(keyspace));
    } else if (!checked.getUserExists()) {
      return List.of(
          "The keyspace has no user %s. As its root, run  concord user add %1$s --no-password"
              .formatted(user));
    } else if (apiServer && !checked.getUserIsRoot()) {
      return List.of(
          "An API server compacts the history. As the keyspace's root, run  concord user grant-role %s root"
              .formatted(user));
    }
    return List.of();
  }

  private static List<String> ofMember(
      MemberDescription member, boolean hasTls, String certificate) {
    var name =
        member.getName().isEmpty()
            ? Long.toHexString(member.getId())
            : ShownText.of(member.getName());
    var logins = setting(member, ServerSetting.CLIENT_CERT_AUTH);
    var allowed = setting(member, ServerSetting.CLIENT_CERT_ALLOWED_CN).orElse("");
    if (logins.isEmpty()) {
      return List.of(
          "The member %s has not reported whether it checks client certificates. Start it; concord doctor names the cause"
              .formatted(name));
    } else if (!hasTls || ServerSettings.isOff(logins.get())) {
      return List.of(
          "The member %s does not check client certificates. Restart it with --client-cert-auth, --trusted-ca-file and https:// in --advertise-client-urls"
              .formatted(name));
    } else if (!ServerSettings.isOff(allowed)
        && Stream.of(allowed.split(",", -1)).map(String::strip).noneMatch(certificate::equals)) {
      return List.of(
          "The member %s rejects this certificate. Restart it with the name in --client-cert-allowed-cn"
              .formatted(name));
    }
    return List.of();
  }

  private static Optional<String> setting(MemberDescription member, ServerSetting setting) {
    return member.getReport().getSettingsList().stream()
        .filter(each -> each.getName().equals(setting.key()))
        .map(MemberSetting::getValue)
        .findAny();
  }

  /// The binding and the endpoints, as one JSON object.
  String json() {
    return endpoints.stream()
        .map(url -> new JsonQuoting(Character::isISOControl).append(new StringBuilder(), url))
        .collect(
            Collectors.joining(
                ",", "{\"binding\":" + JsonText.of(binding) + ",\"endpoints\":[", "]}"));
  }
}
