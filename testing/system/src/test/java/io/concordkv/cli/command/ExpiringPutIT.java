package io.concordkv.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `put --ttl`, and the aliases `set` and `delete`.
final class ExpiringPutIT {
  @RegisterExtension static final TestCluster NODE = TestCluster.of("expiring-put", 1);

  private static Ran run(String line) {
    var words = Stream.of(("--endpoints=" + NODE.endpoints() + " " + line).split(" ", -1));
    return LocalCommand.run(words.toArray(String[]::new));
  }

  @Test
  void the_key_gets_a_lease_with_the_time_to_live() {
    run("set long 1").succeeded();
    for (var period : List.of("2h", "7200", "120m")) {
      assertThat(run("set long 1 --prev-kv --ttl=" + period).succeeded()).endsWith("long\n1\n");
      long lease = NODE.client().kv().get("long").orElseThrow().getLease();
      assertThat(run("lease timetolive " + Long.toHexString(lease)).succeeded())
          .contains("TTL(7200s)");
    }
    assertThat(run("delete long").succeeded()).isEqualTo("1\n");
  }

  @Test
  void the_key_expires() {
    run("put short 1 --ttl=1s").succeeded();
    Eventually.until(() -> run("get short").succeeded(), String::isEmpty);
  }

  @Test
  void a_wrong_time_to_live_writes_nothing() {
    for (var flags : List.of("0", "-5s", "soon", "", "1M", "5s --lease=7", "5s --ignore-lease")) {
      var ran = run("put wrong 1 --ttl=" + flags);
      assertThat(ran.exit()).as(flags).isNotZero();
      assertThat(ran.err()).as(flags).contains("--ttl");
    }
    assertThat(run("get wrong").succeeded()).isEmpty();
  }
}
