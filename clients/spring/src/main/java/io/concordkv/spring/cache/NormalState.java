package io.concordkv.spring.cache;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Compares the trees of [StateWriter]. As in `equals`, the kind of a collection and the order of a
/// set or map do not count.
final class NormalState {
  private NormalState() {}

  /// Returns a text that two trees share only if their states are equal.
  static String text(@Nullable Object tree) {
    if (!(tree instanceof List<?> node)) {
      return tree instanceof String text ? "'" + text.length() + ":" + text : String.valueOf(tree);
    }
    var head = text(node.get(0));
    if (node.get(1) instanceof Map<?, ?> fields) {
      return head
          + fields.entrySet().stream()
              .map(field -> text(field.getKey()) + text(field.getValue()))
              .toList();
    } else if (node.get(1) instanceof List<?> items) {
      var texts = items.stream().map(NormalState::text);
      return head + (isUnordered(node) ? texts.sorted() : texts).toList();
    }
    return head + "[" + text(node.get(1)) + "]";
  }

  /// Returns the tree with the order of [#text] in its sets and maps.
  static @Nullable Object sort(@Nullable Object tree) {
    if (!(tree instanceof List<?> node)) {
      return tree;
    }
    var sorted = new ArrayList<@Nullable Object>(node);
    if (node.get(1) instanceof Map<?, ?> fields) {
      var copy = new TreeMap<Object, @Nullable Object>();
      fields.forEach((name, value) -> copy.put(name, sort(value)));
      sorted.set(1, copy);
    } else if (node.get(1) instanceof List<?> items) {
      var copy = new ArrayList<@Nullable Object>();
      items.forEach(item -> copy.add(sort(item)));
      if (isUnordered(node)) {
        copy.sort(Comparator.comparing(NormalState::text));
      }
      sorted.set(1, copy);
    }
    return sorted;
  }

  private static boolean isUnordered(List<?> node) {
    return "#set".equals(node.get(0)) || "#map".equals(node.get(0));
  }
}
