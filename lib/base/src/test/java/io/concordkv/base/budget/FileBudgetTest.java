package io.concordkv.base.budget;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class FileBudgetTest {
  @Test
  void all_uses_together_leave_files_to_the_process() {
    for (long files : new long[] {256, 1024, 4096, 65_536, 1L << 20, 1L << 30, Long.MAX_VALUE}) {
      var budget = FileBudget.of(files);
      long sum = Stream.of(FileUse.values()).mapToLong(budget::limit).sum();
      assertThat(sum).as("%d files", files).isLessThanOrEqualTo(files - 160);
      assertThat(budget.limit(FileUse.CLIENTS)).isGreaterThan(budget.limit(FileUse.MEMBERS));
    }
  }

  @Test
  void clients_cannot_take_the_files_of_the_store() {
    var budget = FileBudget.of(1024);
    int clients = 0;
    while (budget.tryReserve(FileUse.CLIENTS)) {
      clients++;
    }
    assertThat(clients).isEqualTo(budget.limit(FileUse.CLIENTS));
    assertThat(budget.refusal(FileUse.CLIENTS)).contains(clients + " connections", "1024 open");
    assertThat(budget.tryReserve(FileUse.STORE)).isTrue();
    budget.release(FileUse.CLIENTS);
    assertThat(budget.tryReserve(FileUse.CLIENTS)).isTrue();
  }
}
