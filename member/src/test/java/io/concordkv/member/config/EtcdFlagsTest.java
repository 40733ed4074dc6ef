package io.concordkv.member.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.member.options.ServerOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Every flag of etcd 3.4 to 3.7 works, is refused with an alternative, or is accepted because it
/// only tunes etcd. The result is the same for the flag, the variable and the key in a file.
final class EtcdFlagsTest {
  /// @param needed whether the absence of the flag could hurt its user
  record EtcdFlag(boolean needed, String name, String value) {
    @Override
    public String toString() {
      return "--" + name + "=" + value;
    }
  }

  static Stream<EtcdFlag> flags() throws IOException {
    try (var in =
        Objects.requireNonNull(EtcdFlagsTest.class.getResourceAsStream("etcd-flags.txt"))) {
      var text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      return text.lines()
          .filter(line -> !line.startsWith("#"))
          .map(line -> line.split(" +", 3))
          .map(words -> {
            int equals = words[2].indexOf('=');
            return new EtcdFlag(
                words[0].equals("needed"),
                words[2].substring(0, equals),
                words[2].substring(equals + 1));
          });
    }
  }

  /// Flags that are valid only together with others.
  private static Map<String, String> companions(String name) {
    return switch (name) {
      case "cert-file" -> Map.of("key-file", "server.key");
      case "key-file" -> Map.of("cert-file", "server.crt");
      case "peer-cert-file" -> Map.of("peer-key-file", "peer.key");
      case "peer-key-file" -> Map.of("peer-cert-file", "peer.crt");
      case "discovery-token" -> Map.of("discovery-endpoints", "http://127.0.0.1:1");
      case "discovery-endpoints" -> Map.of("discovery-token", "t");
      case "discovery-srv-name" -> Map.of("discovery-srv", "example.com");
      case "discovery-user", "discovery-cert", "discovery-key", "discovery-cacert" ->
          Map.of("discovery-endpoints", "http://127.0.0.1:1", "discovery-token", "t");
      case "enable-log-rotation" -> Map.of("log-outputs", "etcd.log");
      case "auto-compaction-mode" -> Map.of("auto-compaction-retention", "1000");
      case "listen-peer-urls" -> Map.of("initial-advertise-peer-urls", "http://127.0.0.1:12380");
      case "log-rotation-config-json" ->
          Map.of("log-outputs", "etcd.log", "enable-log-rotation", "true");
      default -> Map.of();
    };
  }

  private static List<String> notes(
      List<String> arguments, Map<String, String> environment, EtcdFlag flag) {
    var settings = ServerSettings.of(arguments, environment, List.of("ETCD_"), true);
    assertThat(settings.warnings()).as(flag.toString()).isEmpty();
    var _ = ServerOptions.of(settings, "{name}.etcd");
    return settings.notes();
  }

  /// The result of a start: the notes, or the reason for the refusal, without the name of the
  /// origin.
  private static String outcome(
      List<String> arguments, Map<String, String> environment, EtcdFlag flag) {
    try {
      var notes = notes(arguments, environment, flag);
      return notes.isEmpty() ? "works" : "noted";
    } catch (ConfigException e) {
      assertThat(e.getMessage()).as(flag.toString()).hasSizeGreaterThan(flag.name().length() + 20);
      return "refused";
    }
  }

  @ParameterizedTest
  @MethodSource("flags")
  void no_flag_that_users_rely_on_is_ignored(EtcdFlag flag, @TempDir Path directory)
      throws IOException {
    var all = new TreeMap<>(companions(flag.name()));
    all.put(flag.name(), flag.value());
    var arguments = new ArrayList<String>();
    var separate = new ArrayList<String>();
    var environment = new TreeMap<String, String>();
    var file = new StringBuilder();
    all.forEach((name, value) -> {
      arguments.add("--" + name + "=" + value);
      separate.add("-" + name + (UnsupportedFlags.isSwitch(name) ? "=" + value : ""));
      if (!UnsupportedFlags.isSwitch(name)) {
        separate.add(value);
      }
      environment.put("ETCD_" + name.toUpperCase(Locale.ROOT).replace('-', '_'), value);
      file.append(name).append(": '").append(value).append("'\n");
    });
    var outcome = outcome(arguments, Map.of(), flag);
    assertThat(outcome)
        .isIn(flag.needed() ? List.of("works", "refused") : List.of("works", "noted"));
    assertThat(outcome(separate, Map.of(), flag)).as("two words").isEqualTo(outcome);
    if (flag.name().contains("enable-v2")) {
      // As in etcd 3.7, only the flag is refused. ConfigFileTest has the warnings of the others.
      return;
    }
    assertThat(outcome(List.of(), environment, flag)).as("variable").isEqualTo(outcome);
    var path = Files.writeString(directory.resolve("etcd.yml"), file);
    assertThat(outcome(List.of("--config-file", path.toString()), Map.of(), flag))
        .as("file")
        .isEqualTo(outcome);
  }
}
