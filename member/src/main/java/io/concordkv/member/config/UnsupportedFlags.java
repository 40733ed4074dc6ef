package io.concordkv.member.config;

import static java.util.Map.entry;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/// Handles flags that have no [ServerSetting]: those of etcd, and the safety switches of 1.2.
///
/// An operator must learn immediately that a flag has no effect. So a flag is refused, with an
/// alternative, unless its value leaves the feature disabled. Flags that only tune internals of
/// etcd are accepted with a note, and so is the safe value of a safety switch.
final class UnsupportedFlags {
  private static final String EXPERIMENTAL = "experimental-";
  private static final List<String> NOTHING = List.of();

  static final String NO_V2 = "there is no v2 API: use clients of the v3 API";

  private static final String MEMBERS =
      "name all members with --initial-cluster, or use --discovery-token or --discovery-srv";

  private static final String AUTHORITIES =
      "etcd 3 has no such flag: use --trusted-ca-file and --peer-trusted-ca-file";

  private static final String CHECKPOINTS = "leases always keep their remaining time";

  /// A flag that is refused unless its value is harmless.
  ///
  /// @param harmless harmless values besides `false` and the empty value
  /// @param advice alternative for the operator
  private record Refused(List<String> harmless, String advice) {
    boolean accepts(String text) {
      return ServerSettings.isOff(text) || harmless.contains(text.strip().toLowerCase(Locale.ROOT));
    }
  }

  private static final Map<String, Refused> REFUSED =
      Map.ofEntries(
          entry("ca-file", new Refused(NOTHING, AUTHORITIES)),
          entry("peer-ca-file", new Refused(NOTHING, AUTHORITIES)),
          entry("discovery", new Refused(NOTHING, MEMBERS)),
          entry("proxy", new Refused(List.of("off"), NO_V2)),
          entry("enable-v2", new Refused(NOTHING, NO_V2)),
          entry("enable-v2v3", new Refused(NOTHING, NO_V2)));

  /// Tuning flags without effect. The value explains the consequence if the name may suggest more.
  private static final Map<String, String> IGNORED =
      Map.ofEntries(
          entry("backend-batch-interval", ""),
          entry("backend-batch-limit", ""),
          entry("backend-bbolt-freelist-type", ""),
          entry("bootstrap-defrag-threshold-megabytes", ""),
          entry("compaction-batch-limit", ""),
          entry("compaction-sleep-interval", ""),
          entry("discovery-keepalive-time", ""),
          entry("discovery-keepalive-timeout", ""),
          entry("discovery-proxy", ""),
          entry("downgrade-check-time", ""),
          entry("enable-lease-checkpoint", CHECKPOINTS),
          entry("enable-lease-checkpoint-persist", CHECKPOINTS),
          entry("initial-election-tick-advance", ""),
          entry("max-snapshots", ""),
          entry("max-wals", ""),
          entry("memory-mlock", ""),
          entry("pre-vote", "pre-vote is always on"),
          entry("raft-read-timeout", ""),
          entry("raft-write-timeout", ""),
          entry("set-member-localaddr", ""),
          entry("socket-reuse-address", "it is always on"),
          entry("socket-reuse-port", "a member cannot share a port"),
          entry("stop-grpc-service-on-defrag", ""),
          entry("txn-mode-write-with-shared-buffer", ""),
          entry("unsafe-no-fsync", "every write is synced"),
          entry("v2-deprecation", ""),
          entry("wait-cluster-ready-timeout", ""),
          entry("debug", "use --log-level=debug"),
          entry("discovery-fallback", "a member exits if discovery fails"),
          entry("log-package-levels", "--log-level applies to all packages"),
          entry("proxy-dial-timeout", ""),
          entry("proxy-failure-wait", ""),
          entry("proxy-read-timeout", ""),
          entry("proxy-refresh-interval", ""),
          entry("proxy-write-timeout", ""));

  /// A switch whose safe behavior is the only one.
  ///
  /// @param safe the value that is accepted
  /// @param rule the behavior
  /// @param step the upgrade step for a configuration with the other value
  private record Fixed(boolean safe, String rule, String step) {}

  private static final Map<String, Fixed> FIXED =
      Map.of(
          "close-new-keyspaces",
          new Fixed(
              true,
              "authentication always protects all keyspaces",
              "give each open keyspace users or a tenant certificate"),
          "keyspace-listen-exclusive",
          new Fixed(
              true,
              "the port of a keyspace always serves only that keyspace",
              "let clients of several keyspaces use --listen-client-urls"),
          "end-revoked-streams",
          new Fixed(
              true,
              "streams always end when their access is revoked",
              "grant the permissions that open watches need"),
          "strict-detach",
          new Fixed(
              true,
              "a primary with fencing never detaches from an unreachable standby by itself",
              "detach from a lost standby with --standby-is-stopped"),
          "strict-peer-cluster",
          new Fixed(
              true,
              "an unused or restored cluster always waits for its --peer-cluster",
              "start both new clusters, or run `concord standby detach --both-writable`"),
          "tls-provider-fallback",
          new Fixed(
              false,
              "a failed handshake never changes the TLS provider",
              "reissue unusual client certificates, or force the JDK's TLS"),
          "proxy-from-env",
          new Fixed(
              true,
              "outgoing connections always follow HTTP_PROXY, HTTPS_PROXY and NO_PROXY",
              "add the hosts for direct connections to NO_PROXY"));

  /// Those of these flags that are on without a value.
  private static final List<String> SWITCHES =
      List.of(
          "debug",
          "pre-vote",
          "initial-election-tick-advance",
          "set-member-localaddr",
          "socket-reuse-port",
          "socket-reuse-address",
          "unsafe-no-fsync",
          "enable-v2",
          "enable-lease-checkpoint",
          "enable-lease-checkpoint-persist",
          "memory-mlock",
          "txn-mode-write-with-shared-buffer",
          "stop-grpc-service-on-defrag");

  private UnsupportedFlags() {}

  static boolean known(String key) {
    var plain = plain(key);
    return REFUSED.containsKey(plain) || IGNORED.containsKey(plain) || FIXED.containsKey(plain);
  }

  /// Whether a variable or a key of the file turns the v2 API on. etcd 3.7 starts with these, and
  /// refuses only the flags.
  static boolean isObsolete(String key, ServerSettings.Value value) {
    return plain(key).startsWith("enable-v2")
        && !value.origin().equals("--" + key)
        && !ServerSettings.isOff(value.text());
  }

  /// Returns the note for an accepted flag, or an empty string if the flag works as documented.
  ///
  /// @throws ConfigException if the flag requests an unsupported feature
  static String accept(String key, ServerSettings.Value value) {
    var plain = plain(key);
    var refused = REFUSED.get(plain);
    if (refused != null) {
      if (!refused.accepts(value.text())) {
        throw new ConfigException(
            "%s (%s) is not supported: %s".formatted(value.origin(), value.text(), refused.advice));
      }
      return "";
    }
    var fixed = FIXED.get(plain);
    if (fixed != null && !value.text().isEmpty() && isOn(value) != fixed.safe) {
      throw new ConfigException(
          "%s (%s) is not supported: %s. To upgrade, %s, and remove this setting"
              .formatted(value.origin(), value.text(), fixed.rule, fixed.step));
    }
    var why = fixed != null ? fixed.rule : IGNORED.getOrDefault(plain, "");
    return value.origin()
        + " is accepted and has no effect here"
        + (why.isEmpty() ? "" : ": " + why);
  }

  private static boolean isOn(ServerSettings.Value value) {
    var text = value.text().strip().toLowerCase(Locale.ROOT);
    return text.equals("yes") || text.equals("on") || ServerSettings.isOn(value.origin(), text);
  }

  /// Whether the flag takes no value, so that the next word is not part of it.
  static boolean isSwitch(String key) {
    return ServerSetting.of(key)
        .map(ServerSetting::isSwitch)
        .orElse(SWITCHES.contains(plain(key)) || FIXED.containsKey(plain(key)));
  }

  static Stream<String> all() {
    return Stream.of(REFUSED.keySet(), IGNORED.keySet()).flatMap(names -> names.stream());
  }

  /// The key without the former prefix `experimental-`.
  static String plain(String key) {
    return key.startsWith(EXPERIMENTAL) ? key.substring(EXPERIMENTAL.length()) : key;
  }
}
