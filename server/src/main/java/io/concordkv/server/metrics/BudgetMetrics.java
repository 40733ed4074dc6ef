package io.concordkv.server.metrics;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.FileUse;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import java.util.Locale;
import java.util.function.ToLongFunction;

/// The use and the limits of the budgets for memory and for open files.
final class BudgetMetrics {
  private BudgetMetrics() {}

  static void write(MetricsText text, MemoryBudget memory, FileBudget files) {
    text.gauge("concordkv_memory_budget_bytes", "Memory for all uses.", memory.totalBytes());
    var uses = MemoryUse.values();
    each(text, "memory_used_bytes", "Reserved memory.", uses, memory::usedBytes);
    each(text, "memory_free_bytes", "Memory that a use can reserve now.", uses, memory::freeBytes);
    each(text, "memory_limit_bytes", "Most memory of a use.", uses, memory::limitBytes);
    each(text, "files_used", "Open files and connections.", FileUse.values(), files::used);
    each(text, "files_limit", "Limit of files and connections.", FileUse.values(), files::limit);
  }

  private static <U extends Enum<U>> void each(
      MetricsText text, String end, String help, U[] uses, ToLongFunction<U> value) {
    var name = "concordkv_" + end;
    text.metric(name, "gauge", help);
    for (var use : uses) {
      var labels = MetricsText.labels("use", use.name().toLowerCase(Locale.ROOT));
      text.sample(name, labels, value.applyAsLong(use));
    }
  }
}
