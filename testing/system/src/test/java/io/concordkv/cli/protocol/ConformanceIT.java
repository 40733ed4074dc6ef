package io.concordkv.cli.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.edge.secure.NativeSignatures;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.TlsContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs h2spec against a member, and Go's client of the gRPC interop suite against its transport.
/// `make test-protocol` builds both, and names their folder in the property `protocol.programs`.
@Tag("protocol")
final class ConformanceIT {
  private static final String PROGRAMS = System.getProperty("protocol.programs", "");

  /// The cases of h2spec that may fail.
  private static final Set<String> DEVIATIONS =
      Set.of(
          // The port also serves HTTP/1.1, so it responds with the status 400 before it closes.
          "http2/3.5 Sends invalid connection preface",
          // The C core of gRPC sends such frames, so they are ignored, as in etcd.
          "http2/5.1 idle: Sends a RST_STREAM frame",
          "http2/6.4 Sends a RST_STREAM frame on a idle stream",
          // Netty resets the stream with the code PROTOCOL_ERROR instead of STREAM_CLOSED.
          "http2/5.1 half closed (remote): Sends a HEADERS frame",
          // Netty forgets closed streams. It resets the stream, but does not end the connection.
          "http2/5.1 closed: Sends a HEADERS frame",
          // Netty takes a skipped identifier for that of a closed stream.
          "http2/5.1.1 Sends stream identifier that is numerically smaller than previous");

  private static final Pattern FAILED_CASE =
      Pattern.compile("package=\"([^\"]*)\" classname=\"([^\"]*)\"[^>]*>\\s*<(error|failure)");

  /// The other cases need credentials of Google's cloud, load reports or several servers.
  private static final List<String> INTEROP_CASES =
      List.of(
          "empty_unary",
          "large_unary",
          "client_streaming",
          "server_streaming",
          "ping_pong",
          "empty_stream",
          "timeout_on_sleeping_server",
          "cancel_after_begin",
          "cancel_after_first_response",
          "status_code_and_message",
          "special_status_message",
          "custom_metadata",
          "unimplemented_method",
          "unimplemented_service",
          "rpc_soak",
          "channel_soak");

  @BeforeAll
  static void needsPrograms() {
    assumeFalse(PROGRAMS.isEmpty(), "run  make test-protocol");
  }

  private static Ran run(String program, List<String> arguments) {
    var command = new ArrayList<>(arguments);
    command.addFirst(Path.of(PROGRAMS, program).toString());
    return Ran.program(Map.of(), "", command, 600);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void h2spec_finds_only_known_deviations(boolean tls, @TempDir Path directory) throws IOException {
    // One case opens as many streams as the member permits.
    var streams = "--max-concurrent-streams=100";
    var member =
        TestCluster.of("h2spec", 1, streams, "--auto-tls=" + tls, "--peer-auto-tls=" + tls);
    try (var _ = (tls ? member.withHttps() : member).found()) {
      var report = directory.resolve("report.xml");
      var ran =
          run(
              "h2spec",
              List.of(
                  "--host=127.0.0.1",
                  "--port=" + member.clientPort(0),
                  "--tls=" + tls,
                  "--insecure",
                  "--strict",
                  "--timeout=10",
                  "--junit-report=" + report));
      assertThat(ran.out()).contains("146 tests, ", " 0 skipped");
      var failed = FAILED_CASE.matcher(Files.readString(report)).results();
      assertThat(failed.map(each -> each.group(1) + " " + each.group(2)))
          .as(ran.out())
          .hasSize(146 - passed(ran.out()))
          .isSubsetOf(DEVIATIONS);
    }
  }

  private static int passed(String output) {
    var count = Pattern.compile("(\\d+) passed").matcher(output).results().findFirst();
    return Integer.parseInt(count.orElseThrow().group(1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_interop_cases_of_grpc_pass(boolean tls) {
    var files = TestCluster.of("interop", 1).withTls().certificates();
    var settings =
        TlsSettings.DEFAULT.withCertificate(files.file("server.pem"), files.file("server.key"));
    try (var server =
        new InteropServer(
            tls
                ? TlsContext.server(settings, false, _ -> {})
                    .preferNative(NativeSignatures::configure, _ -> {})
                : null)) {
      for (var name : INTEROP_CASES) {
        var ran =
            run(
                "client",
                List.of(
                    "--server_host=127.0.0.1",
                    "--server_port=" + server.port(),
                    "--use_tls=" + tls,
                    "--use_test_ca",
                    "--ca_file=" + files.file("authority.pem"),
                    "--soak_per_iteration_max_acceptable_latency_ms=60000",
                    "--soak_overall_timeout_seconds=300",
                    "--test_case=" + name));
        assertThat(ran.exit()).as("%s: %s", name, ran.err()).isZero();
      }
    }
  }
}
