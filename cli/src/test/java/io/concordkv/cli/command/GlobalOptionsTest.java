package io.concordkv.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.shell.SharedCommands;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.Endpoint;
import io.concordkv.member.config.CommandWords;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Flags and variables, with the results that etcdctl gives for them.
final class GlobalOptionsTest {
  private static RootCommand parse(Map<String, String> environment, String... words) {
    var root =
        new RootCommand(
            new CommandSession(
                InputStream.nullInputStream(),
                new ResultOutput(new ByteArrayOutputStream()),
                new PrintStream(new ByteArrayOutputStream()),
                environment));
    SharedCommands.line(root, List.of(words)).parseArgs(words);
    return root;
  }

  private static ClientOptions client(Map<String, String> environment, String... words) {
    var root = parse(environment, words);
    return root.options().client(root.session());
  }

  private static List<Endpoint> endpoints(String... addresses) {
    return Stream.of(addresses).map(Endpoint::parse).toList();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--endpoints=a:1 --endpoints=b:1,c:1 get k",
        "--endpoints a:1 get --endpoints b:1 k --endpoints c:1",
        "--endpoints=a:1 endpoint --endpoints=b:1 health --endpoints=c:1",
        "--endpoints=a:1,b:1,c:1 --endpoints= get k",
        "--endpoints=\"a:1\",\"b:1\" --endpoints=c:1 get k"
      })
  void repeated_endpoints_add_up_and_replace_the_variable(String line) {
    assertThat(client(Map.of("ETCDCTL_ENDPOINTS", "d:1"), line.split(" ")).endpoints())
        .isEqualTo(endpoints("a:1", "b:1", "c:1"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ENDPOINTS",
        "COMMAND_TIMEOUT",
        "DIAL_TIMEOUT",
        "WRITE_OUT",
        "INSECURE_TRANSPORT",
        "MAX_REQUEST_BYTES"
      })
  void an_empty_variable_is_unset(String name) {
    var prefixes = name.equals("ENDPOINTS") ? List.of("ETCDCTL_") : List.of("ETCDCTL_", "CONCORD_");
    for (var prefix : prefixes) {
      var environment = Map.of(prefix + name, "");
      var options = parse(environment, "get", "k").options();
      assertThat(client(environment, "get", "k")).isEqualTo(client(Map.of(), "get", "k"));
      assertThat(options.format(environment)).isEqualTo(OutputFormat.SIMPLE);
      assertThat(options.maxRequestBytes(7)).isEqualTo(7);
    }
  }

  @Test
  void the_own_variable_precedes_that_of_etcdctl() {
    var environment = Map.of("CONCORD_ENDPOINTS", "a:1", "ETCDCTL_ENDPOINTS", "b:1");
    assertThat(client(environment, "get", "k").endpoints()).isEqualTo(endpoints("a:1"));
  }

  @Test
  void the_endpoints_of_the_gateway_add_up_too() {
    var words = List.of("--endpoints=a:1", "--x=1", "--endpoints", "b:1", "--x=2");
    assertThat(CommandWords.of(words, _ -> false).flags())
        .isEqualTo(Map.of("endpoints", "a:1,b:1", "x", "2"));
  }

  @Test
  void hex_and_the_request_limit_have_variables() {
    var environment = Map.of("ETCDCTL_HEX", "1", "ETCDCTL_MAX_REQUEST_BYTES", "9");
    var options = parse(environment, "get", "k").options();
    assertThat(options.hex()).isTrue();
    assertThat(options.maxRequestBytes(7)).isEqualTo(9);
    var flagged = parse(environment, "get", "k", "--hex=false", "--max-request-bytes=8").options();
    assertThat(flagged.hex()).isFalse();
    assertThat(flagged.maxRequestBytes(7)).isEqualTo(8);
  }

  @ParameterizedTest
  @CsvSource({
    "get k --hex=1, true",
    "get k --hex=T --prefix=t, true",
    "--hex --hex get k --hex, true",
    "--hex get k, true",
    "--hex get k --hex=0, false",
    "--hex=f get k --keys-only=False, false"
  })
  void switches_take_the_booleans_of_go_and_the_last_one_counts(String line, boolean hex) {
    assertThat(parse(Map.of(), line.split(" ")).options().hex()).isEqualTo(hex);
  }

  @ParameterizedTest
  @CsvSource({
    "--insecure-transport get k, false",
    "--insecure-transport=0 get k, true",
    "--insecure-skip-tls-verify get k --insecure-skip-tls-verify, true",
    "--insecure-skip-tls-verify=1 get k --insecure-skip-tls-verify=0, false"
  })
  void switches_select_tls(String line, boolean tls) {
    assertThat(parse(Map.of(), line.split(" ")).options().tls.settings(Map.of()) != null)
        .isEqualTo(tls);
  }

  @Test
  void a_dial_timeout_of_zero_leaves_the_limit_to_the_command_timeout() {
    assertThat(client(Map.of(), "--dial-timeout=0", "get", "k"))
        .isEqualTo(client(Map.of(), "get", "k"));
  }
}
