package io.concordkv.spring.cache;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The kinds of collections and maps that can be rebuilt. A view, such as a `subList`, becomes a
/// collection of its own with the same order.
final class JdkCollections {
  /// The comparators of the JDK that have a name.
  static final Map<String, Comparator<?>> ORDERS =
      Map.of(
          "natural", Comparator.<String>naturalOrder(),
          "reverse", Collections.reverseOrder(),
          "ignore-case", String.CASE_INSENSITIVE_ORDER);

  private static final Pattern READ_ONLY =
      Pattern.compile("java\\.util\\..*(Immutable|Unmodifiable|Empty|Singleton).*");

  /// Each function gets the comparator. The linked subclasses keep the order of a hash table.
  @SuppressWarnings("JdkObsolete") // the application has chosen the class
  private static final Map<String, Function<@Nullable Comparator<Object>, Object>> KINDS =
      Map.ofEntries(
          Map.entry("ArrayList", order -> new ArrayList<>()),
          Map.entry("LinkedList", order -> new LinkedList<>()),
          Map.entry("ArrayDeque", order -> new ArrayDeque<>()),
          Map.entry("CopyOnWriteArrayList", order -> new CopyOnWriteArrayList<>()),
          Map.entry("LinkedHashSet", order -> new LinkedHashSet<>()),
          Map.entry("TreeSet", order -> new TreeSet<>(order)),
          Map.entry("CopyOnWriteArraySet", order -> new CopyOnWriteArraySet<>()),
          Map.entry("ConcurrentSkipListSet", order -> new ConcurrentSkipListSet<>(order)),
          Map.entry("KeySetView", order -> ConcurrentHashMap.newKeySet()),
          Map.entry("LinkedHashMap", order -> new LinkedHashMap<>()),
          Map.entry("TreeMap", order -> new TreeMap<>(order)),
          Map.entry("ConcurrentHashMap", order -> new ConcurrentHashMap<>()),
          Map.entry("ConcurrentSkipListMap", order -> new ConcurrentSkipListMap<>(order)));

  private JdkCollections() {}

  /// @param type the class of the collection, or its nearest superclass of the JDK
  static String kind(Class<?> type) {
    if (EnumSet.class.isAssignableFrom(type) || type == EnumMap.class) {
      return type == EnumMap.class ? "EnumMap" : "EnumSet";
    } else if (KINDS.containsKey(type.getSimpleName()) && Modifier.isPublic(type.getModifiers())) {
      return type.getSimpleName();
    } else if (Queue.class.isAssignableFrom(type)
        || type.getName().contains("Identity")
        || (Modifier.isPublic(type.getModifiers())
            && type != HashSet.class
            && type != HashMap.class)) {
      throw new IllegalArgumentException("a collection of " + type + " cannot be rebuilt");
    } else if (Map.class.isAssignableFrom(type)) {
      return SortedMap.class.isAssignableFrom(type) ? "TreeMap" : "LinkedHashMap";
    } else if (Set.class.isAssignableFrom(type)) {
      return SortedSet.class.isAssignableFrom(type) ? "TreeSet" : "LinkedHashSet";
    }
    return "ArrayList";
  }

  static boolean isReadOnly(Class<?> type) {
    return READ_ONLY.matcher(type.getName()).matches();
  }

  /// Returns the comparator, or the class of the constants of an `EnumSet` or `EnumMap`, or null.
  static @Nullable Object order(Object collection) {
    if (collection instanceof EnumSet<?> set) {
      return constants(set);
    } else if (collection instanceof EnumMap<?, ?> map) {
      var empty = new EnumMap<>(map);
      empty.clear();
      return constants(empty);
    } else if (collection instanceof SortedSet<?> set) {
      return set.comparator();
    }
    return collection instanceof SortedMap<?, ?> map ? map.comparator() : null;
  }

  /// An empty collection names the class of its constants only in its serialized form.
  private static Class<?> constants(Serializable collection) {
    var named = new ArrayList<Class<?>>();
    try (var out =
        new ObjectOutputStream(OutputStream.nullOutputStream()) {
          @Override
          protected void annotateClass(Class<?> type) {
            named.add(type);
          }
        }) {
      out.writeObject(collection);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return named.stream().filter(Class::isEnum).findFirst().orElseThrow();
  }

  @SuppressWarnings({"unchecked", "rawtypes"}) // a wrong order fails here or at the first element
  static Object create(String kind, @Nullable Object order) {
    if (kind.equals("EnumSet") || kind.equals("EnumMap")) {
      var constants = (Class) Objects.requireNonNull(order);
      return kind.equals("EnumSet") ? EnumSet.noneOf(constants) : new EnumMap(constants);
    }
    var factory = KINDS.get(kind);
    if (factory == null) {
      throw new IllegalArgumentException("no collection has the kind " + kind);
    }
    return factory.apply((Comparator<Object>) order);
  }

  static Object readOnly(Object filled) {
    if (filled instanceof NavigableMap<?, ?> map) {
      return Collections.unmodifiableNavigableMap(map);
    } else if (filled instanceof Map<?, ?> map) {
      return Collections.unmodifiableMap(map);
    } else if (filled instanceof NavigableSet<?> set) {
      return Collections.unmodifiableNavigableSet(set);
    }
    return filled instanceof Set<?> set
        ? Collections.unmodifiableSet(set)
        : Collections.unmodifiableList((List<?>) filled);
  }

  /// Adds an element to a collection, or a pair of key and value to a map.
  @SuppressWarnings("unchecked") // types of elements do not exist at run time
  static void add(Object target, @Nullable Object item) {
    if (target instanceof Map<?, ?> && item instanceof Map.Entry<?, ?> pair) {
      ((Map<Object, Object>) target).put(pair.getKey(), pair.getValue());
    } else {
      ((Collection<@Nullable Object>) target).add(item);
    }
  }
}
