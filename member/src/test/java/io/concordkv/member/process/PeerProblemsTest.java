package io.concordkv.member.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PeerProblemsTest {
  private final List<String> lines = new ArrayList<>();
  private long now;
  private final PeerProblems problems =
      new PeerProblems(
          () -> now, (warning, line) -> lines.add((warning ? "WARN " : "INFO ") + line));

  private static Member member(long id, String name, String url) {
    return new Member(id, name, List.of(url), List.of(), MemberType.VOTER, 0);
  }

  @Test
  void only_another_member_that_has_run_causes_a_warning_and_its_lanes_share_it() {
    problems.members(
        List.of(
            member(0xa, "a", "http://a:1"),
            member(0xb, "b", "http://b:1"),
            member(-1, "", "http://c:1")),
        List.of("http://a:1"));
    for (var peer : List.of("a", "b", "ffffffffffffffff", "d")) {
      problems.report("peer=" + peer + " lane=DATA: down");
      problems.report("peer=" + peer + " lane=BULK: down");
    }
    now += PeerProblems.REPEAT_NANOS;
    problems.report("peer=b lane=BULK: down");

    assertThat(lines)
        .containsExactly(
            "INFO peers problem=\"peer=a lane=DATA: down\" name=a",
            "WARN peers problem=\"peer=b lane=DATA: down\" name=b",
            "INFO peers problem=\"peer=ffffffffffffffff lane=DATA: down\" started=false",
            "WARN peers problem=\"peer=d lane=DATA: down\"",
            "WARN peers problem=\"peer=b lane=BULK: down\" name=b");
  }
}
