package io.concordkv.mvcc.index;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// An index of values by range. It finds the ranges that contain a key, or that meet another range,
/// in O(log n + found).
///
/// It is an AVL tree ordered by (start, end), in which every node stores the highest end of its
/// subtree (Cormen et al., "Introduction to Algorithms", 14.3: interval trees).
public final class SpanTree<T> {
  /// The root, or null if the tree is empty.
  private @Nullable Node<T> root;

  private static final class Node<T> {
    Span span;
    List<T> values = new ArrayList<>(1);
    @Nullable Node<T> left;
    @Nullable Node<T> right;
    int height = 1;

    /// Null if unbounded.
    @Nullable Bytes highest;

    Node(Span span) {
      this.span = span;
      highest = span.upper();
    }
  }

  public void add(Span span, T value) {
    root = add(root, span, value);
  }

  /// Removes one value of `span`. Does nothing if it is missing.
  public void remove(Span span, T value) {
    root = remove(root, span, value);
  }

  /// Returns the first value that `wanted` accepts, of a range that has a key in common with
  /// `span`; null if there is none.
  public @Nullable T first(Span span, Predicate<T> wanted) {
    return span.isEmpty() ? null : first(root, span, span.upper(), wanted);
  }

  private static <T> @Nullable T first(
      @Nullable Node<T> node, Span span, @Nullable Bytes upper, Predicate<T> wanted) {
    if (node == null || (node.highest != null && node.highest.compareTo(span.key()) <= 0)) {
      return null;
    }
    var found = first(node.left, span, upper, wanted);
    if (found != null || (upper != null && node.span.key().compareTo(upper) >= 0)) {
      return found;
    }
    var end = node.span.upper();
    if (!node.span.isEmpty() && (end == null || end.compareTo(span.key()) > 0)) {
      for (var value : node.values) {
        if (wanted.test(value)) {
          return value;
        }
      }
    }
    return first(node.right, span, upper, wanted);
  }

  /// Adds the values of all ranges that contain `key` to `found`.
  public void find(Bytes key, List<T> found) {
    find(root, key, found);
  }

  private static <T> void find(@Nullable Node<T> node, Bytes key, List<T> found) {
    if (node == null || (node.highest != null && node.highest.compareTo(key) <= 0)) {
      return;
    }
    find(node.left, key, found);
    if (node.span.key().compareTo(key) <= 0) {
      if (node.span.contains(key)) {
        found.addAll(node.values);
      }
      find(node.right, key, found);
    }
  }

  private static <T> Node<T> add(@Nullable Node<T> node, Span span, T value) {
    if (node == null) {
      var made = new Node<T>(span);
      made.values.add(value);
      return made;
    }
    int order = compare(span, node.span);
    if (order == 0) {
      node.values.add(value);
      return node;
    }
    if (order < 0) {
      node.left = add(node.left, span, value);
    } else {
      node.right = add(node.right, span, value);
    }
    return balanced(node);
  }

  private static <T> @Nullable Node<T> remove(@Nullable Node<T> node, Span span, T value) {
    if (node == null) {
      return null;
    }
    int order = compare(span, node.span);
    if (order < 0) {
      node.left = remove(node.left, span, value);
    } else if (order > 0) {
      node.right = remove(node.right, span, value);
    } else {
      node.values.remove(value);
      if (!node.values.isEmpty()) {
        return node;
      }
      if (node.left == null) {
        return node.right;
      }
      if (node.right == null) {
        return node.left;
      }
      var heir = node.right;
      while (heir.left != null) {
        heir = heir.left;
      }
      node.right = removeLeast(node.right);
      node.span = heir.span;
      node.values = heir.values;
    }
    return balanced(node);
  }

  private static <T> @Nullable Node<T> removeLeast(Node<T> node) {
    if (node.left == null) {
      return node.right;
    }
    node.left = removeLeast(node.left);
    return balanced(node);
  }

  private static <T> Node<T> balanced(Node<T> node) {
    refresh(node);
    int lean = height(node.left) - height(node.right);
    if (lean > 1 && node.left != null) {
      if (height(node.left.left) < height(node.left.right)) {
        node.left = rotateLeft(node.left);
      }
      return rotateRight(node);
    }
    if (lean < -1 && node.right != null) {
      if (height(node.right.right) < height(node.right.left)) {
        node.right = rotateRight(node.right);
      }
      return rotateLeft(node);
    }
    return node;
  }

  private static <T> Node<T> rotateRight(Node<T> node) {
    var up = node.left;
    if (up == null) {
      return node;
    }
    node.left = up.right;
    up.right = node;
    refresh(node);
    refresh(up);
    return up;
  }

  private static <T> Node<T> rotateLeft(Node<T> node) {
    var up = node.right;
    if (up == null) {
      return node;
    }
    node.right = up.left;
    up.left = node;
    refresh(node);
    refresh(up);
    return up;
  }

  private static void refresh(Node<?> node) {
    node.height = 1 + Math.max(height(node.left), height(node.right));
    node.highest = highest(highest(node.span.upper(), node.left), node.right);
  }

  private static @Nullable Bytes highest(@Nullable Bytes end, @Nullable Node<?> below) {
    if (end == null || below == null) {
      return end;
    }
    return below.highest == null || below.highest.compareTo(end) > 0 ? below.highest : end;
  }

  private static int height(@Nullable Node<?> node) {
    return node == null ? 0 : node.height;
  }

  private static int compare(Span one, Span other) {
    int order = one.key().compareTo(other.key());
    return order != 0 ? order : one.end().compareTo(other.end());
  }
}
