package io.concordkv.sim.oracle;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.sim.violation.Violation;
import org.junit.jupiter.api.Test;

class ReadLeasesTest {
  private final ReadLeases leases = new ReadLeases();
  private boolean holds = true;

  private void lead(long member, long term) {
    leases.look(member, term, () -> holds);
  }

  private static void noticed(Runnable step) {
    assertThatThrownBy(step::run).isInstanceOf(Violation.class).hasMessageStartingWith("I20");
  }

  @Test
  void a_leader_whose_lease_is_over_may_have_a_successor() {
    lead(1, 1);
    holds = false;
    lead(2, 2);
    holds = true;
    leases.look(1, 0, () -> holds);
    lead(2, 2);
  }

  @Test
  void a_successor_within_the_lease_is_noticed() {
    lead(1, 1);
    noticed(() -> lead(2, 2));
  }

  @Test
  void a_lease_that_begins_again_after_an_election_is_noticed() {
    lead(1, 1);
    holds = false;
    lead(2, 2);
    leases.look(2, 0, () -> holds);
    holds = true;
    noticed(() -> lead(1, 1));
  }
}
