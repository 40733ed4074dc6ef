package io.concordkv.edge.metrics;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.FileUse;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import java.util.Locale;
import java.util.function.ToLongFunction;

/// The use and the limits of the budgets for memory and for open files.
record BudgetMetrics(MemoryBudget memory, FileBudget files) implements MetricSource {
  @Override
  public void collect(MetricSamples out) {
    out.gauge("concordkv_memory_budget_bytes", "Memory for all uses.", memory.totalBytes());
    var uses = MemoryUse.values();
    each(out, "memory_used_bytes", "Reserved memory.", uses, memory::usedBytes);
    each(out, "memory_free_bytes", "Memory that a use can reserve now.", uses, memory::freeBytes);
    each(out, "memory_limit_bytes", "Memory limit of a use.", uses, memory::limitBytes);
    var breaker = memory.breaker();
    out.flag(
        "concordkv_memory_breaker_tripped",
        "1 if memory is nearly exhausted, so large requests are rejected.",
        breaker.isTripped());
    out.counter(
        "concordkv_memory_breaker_trips_total", "Trips of the circuit breaker.", breaker.trips());
    out.counter(
        "concordkv_memory_breaker_cancelled_calls_total",
        "Reads and streams that the circuit breaker has cancelled.",
        breaker.cancellations());
    each(out, "files_used", "Open files and connections.", FileUse.values(), files::used);
    each(out, "files_limit", "Limit of files and connections.", FileUse.values(), files::limit);
  }

  private static <U extends Enum<U>> void each(
      MetricSamples out, String end, String help, U[] uses, ToLongFunction<U> value) {
    for (var use : uses) {
      var label = use.name().toLowerCase(Locale.ROOT);
      out.gauge("concordkv_" + end, help, value.applyAsLong(use), "use", label);
    }
  }
}
