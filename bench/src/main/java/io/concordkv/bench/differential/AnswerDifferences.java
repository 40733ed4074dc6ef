package io.concordkv.bench.differential;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The differences by method and kind of response, with the first examples of each.
final class AnswerDifferences {
  private static final int EXAMPLES = 3;

  private final Map<String, List<String>> examples = new TreeMap<>();
  private final Map<String, Integer> counts = new TreeMap<>();

  void add(String place, GeneratedRequest request, ComparedAnswer etcd, ComparedAnswer ours) {
    var group = request.method().name() + ": " + etcd.kind() + " / " + ours.kind();
    counts.merge(group, 1, Integer::sum);
    var known = examples.computeIfAbsent(group, _ -> new ArrayList<>());
    if (known.size() < EXAMPLES) {
      known.add(
          "  %s %s%n    etcd: %s%n    ours: %s"
              .formatted(place, request, etcd.text(), ours.text()));
    }
  }

  int count() {
    return counts.values().stream().mapToInt(Integer::intValue).sum();
  }

  String report() {
    var text = new StringBuilder();
    counts.forEach((group, count) -> {
      text.append("%s (%d times)%n".formatted(group, count));
      examples.getOrDefault(group, List.of()).forEach(example -> text.append(example).append('\n'));
    });
    return text.toString();
  }
}
