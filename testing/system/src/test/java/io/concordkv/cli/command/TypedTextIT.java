package io.concordkv.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Etcdctl;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.cli.text.WordSplitter;
import io.concordkv.client.ConcordClient;
import io.concordkv.member.print.GoText;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Keys and values are stored byte by byte as the user typed them.
final class TypedTextIT {
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  /// Parts of random words. They include every character that a quoting rule could change.
  private static final List<String> PARTS =
      List.of(
          "a",
          "ü",
          "😀",
          "\"",
          "'",
          "`",
          "\\",
          "\\n",
          "\\\"",
          "\\x41",
          "\\u00fc",
          "\\101",
          "@",
          "=",
          "{\"a\":1}",
          "C:\\dir",
          ",",
          "#",
          "$x",
          "%",
          "~",
          "\u00a0",
          "\"a b\"",
          "'a b'",
          "\"\\t\"");

  @RegisterExtension static final TestCluster NODE = TestCluster.of("typed-text", 1);

  @BeforeEach
  void empty() {
    client().kv().delete(DeleteRangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build());
  }

  private ConcordClient client() {
    return NODE.client();
  }

  private String endpoints() {
    return NODE.endpoints();
  }

  /// Returns the stored keys and values in hex.
  private Map<String, String> stored() {
    var pairs = new TreeMap<String, String>();
    client()
        .kv()
        .range(RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build())
        .getKvsList()
        .forEach(
            pair -> pairs.put(GoText.hexBytes(pair.getKey()), GoText.hexBytes(pair.getValue())));
    return pairs;
  }

  @Test
  void arguments_keep_their_bytes_in_an_unknown_locale() {
    var script =
        """
        LC_ALL=none "$@" put "$(printf '\\303\\274')" "@$(printf '\\377 \\t\\n"\\303')"
        """;
    var words = new ArrayList<>(List.of("sh", "-c", script, "sh"));
    words.addAll(command());
    assertThat(Ran.program(Map.of(), "", words).succeeded()).isEqualTo("OK\n");
    assertThat(stored()).isEqualTo(Map.of("\\xc3\\xbc", "\\x40\\xff\\x20\\x09\\x0a\\x22\\xc3"));
  }

  private List<String> command() {
    return ServerUnderTest.command(
        List.of("--endpoints=" + endpoints(), "--dial-timeout=60s", "--command-timeout=60s"));
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"", "C", "C.UTF-8", "none"})
  void arguments_keep_their_bytes_in_every_locale(String locale) {

    var script =
        """
        unset LC_ALL LC_CTYPE LANG
        [ -z "$1" ] || export LC_ALL="$1"
        shift
        "$@" put "$(printf '\\303\\274')" "$(printf '\\377 \\303')" &&
        "$@" put "$(printf '\\303\\266')" "@$(printf '\\t\\n"')x" &&
        "$@" put -- --prefix -1 &&
        "$@" put '' x; "$@" get "$(printf '\\303\\274')" "$(printf '\\303\\275')"
        """;

    var words = new ArrayList<>(List.of("sh", "-c", script, "sh", locale));
    words.addAll(command());
    var ran = Ran.program(Map.of(), "", words);

    assertThat(ran.out()).isEqualTo("OK\nOK\nOK\nü\n\ufffd \ufffd\n");
    assertThat(stored())
        .containsExactlyInAnyOrderEntriesOf(
            Map.of(
                "\\xc3\\xbc", "\\xff\\x20\\xc3",
                "\\xc3\\xb6", "\\x40\\x09\\x0a\\x22\\x78",
                "\\x2d\\x2d\\x70\\x72\\x65\\x66\\x69\\x78", "\\x2d\\x31"));
  }

  /// One `txn` puts many words, quoted and unquoted. Each value must equal the one that etcdctl
  /// stores. Two kinds of words are left out. Some split into two: etcdctl ignores text after the
  /// value, and this program refuses it. Some begin with a single quote: etcdctl 3.4 truncates
  /// them.
  @Test
  void txn_reads_words_as_etcdctl_does() {
    Etcdctl.assumePresent();
    for (var seed = 1; seed <= 5; seed++) {
      var random = new Random(seed);
      var text = new StringBuilder("\n");
      for (var i = 0; i < 120; i++) {
        text.append("put k").append(i).append(' ').append(word(random)).append('\n');
      }
      text.append("\n\n");
      Etcdctl.run(endpoints(), text.toString(), List.of("txn")).succeeded();
      var expected = stored();
      empty();
      txn(text.toString()).succeeded();
      assertThat(stored()).as("seed " + seed).hasSize(120).isEqualTo(expected);
    }
  }

  private static String word(Random random) {
    while (true) {
      var word = new StringBuilder();
      for (var i = random.nextInt(5); i >= 0; i--) {
        word.append(PARTS.get(random.nextInt(PARTS.size())));
      }
      try {
        if (word.charAt(0) != '\'' && WordSplitter.of("k " + word).size() == 2) {
          return word.toString();
        }
      } catch (IllegalArgumentException notClosed) {
        // The loop generates another word.
      }
    }
  }

  @Test
  void txn_compares_what_etcdctl_compares() {
    Etcdctl.assumePresent();
    var puts = new StringBuilder("\n");
    var compares = new StringBuilder();
    var bytes = new byte[6];
    var random = new Random(1);
    for (var i = 0; i < 100; i++) {
      random.nextBytes(bytes);
      var value = GoText.quoted(ByteString.copyFrom(bytes));
      puts.append("put \"k\\x80").append(i).append("\" ").append(value).append('\n');
      compares.append("value(\"k\\200").append(i).append("\") = ").append(value).append('\n');
    }
    txn(puts + "\n\n").succeeded();
    var text = compares + "\n\n\n";
    assertThat(txn(text).succeeded()).isEqualTo("SUCCESS\n");
    assertThat(Etcdctl.run(endpoints(), text, List.of("txn")).succeeded()).isEqualTo("SUCCESS\n");
  }

  private Ran txn(String input) {
    return LocalCommand.run(Map.of("CONCORD_ENDPOINTS", endpoints()), input, List.of("txn"));
  }
}
