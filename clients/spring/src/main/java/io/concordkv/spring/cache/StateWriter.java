package io.concordkv.spring.cache;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/// Describes the state of one object as a tree of lists, maps and text. It reads fields, and
/// ignores accessors and annotations. [StateReader] builds a copy from the tree.
///
/// | object | tree |
/// |---|---|
/// | null, `String`, `Integer`, `Boolean` | itself |
/// | constant of an enum, [JdkScalars] | `[class, text]` |
/// | array | `[class, [element...]]` |
/// | other class outside the JDK | `[class, {field: tree}]`; the field `#` has inherited elements |
/// | [JdkCollections] | `["#list" or "#set" or "#map", [element...], kind, order, readOnly]` |
/// | `Map.Entry`, `Optional` | `["#entry", [key, value]]`, `["#optional", [value]]` |
/// | comparator of the JDK, class of constants | `["#order", name]`, `["#enum", class]` |
/// | reference to the n-th enclosing object | `["#outer", n]` |
final class StateWriter {
  static final int MAX_DEPTH = 200;
  static final int MAX_OBJECTS = 1_000_000;

  /// A graph with cycles is written once for each path, so a few objects can take gigabytes.
  private static final int MAX_REPEATS_IN_CYCLES = 10_000;

  static final String INHERITED = "#";

  private final PermittedClasses classes;
  private final boolean withTransients;

  /// The objects with fields around the present one, the outermost first.
  private final List<Object> enclosing = new ArrayList<>();

  private final Set<Object> written = Collections.newSetFromMap(new IdentityHashMap<>());
  private boolean cyclic;
  private int repeats;
  private int depth;
  private int objects;

  StateWriter(PermittedClasses classes, boolean withTransients) {
    this.classes = classes;
    this.withTransients = withTransients;
  }

  /// @throws RuntimeException if a part of the state cannot be described
  @Nullable Object write(Object value) {
    return write(value, Set.of());
  }

  private @Nullable Object write(@Nullable Object value, Set<Class<?>> declared) {
    if (value == null
        || value instanceof String
        || value instanceof Integer
        || value instanceof Boolean) {
      return value;
    }
    try {
      if (++depth > MAX_DEPTH || ++objects > MAX_OBJECTS) {
        throw new IllegalArgumentException(
            "it has more than " + MAX_DEPTH + " levels or " + MAX_OBJECTS + " objects");
      }
      return describe(value, declared);
    } finally {
      depth--;
    }
  }

  private List<?> describe(Object value, Set<Class<?>> declared) {
    var type = value.getClass();
    for (var order : JdkCollections.ORDERS.entrySet()) {
      if (order.getValue().equals(value)) {
        return List.of("#order", order.getKey());
      }
    }
    if (value instanceof Enum<?> constant) {
      return List.of(classes.name(constant.getDeclaringClass(), declared), constant.name());
    } else if (value instanceof Object[] array) {
      return List.of(classes.name(type, declared), elements(Arrays.asList(array), declared));
    } else if (!ObjectFields.isOfJdk(type)) {
      return fields(value, declared);
    } else if (value instanceof Collection<?> || value instanceof Map<?, ?>) {
      return collection(value, type, declared);
    } else if (value instanceof Map.Entry<?, ?> pair) {
      return List.of("#entry", elements(Arrays.asList(pair.getKey(), pair.getValue()), declared));
    } else if (value instanceof Optional<?> optional) {
      return List.of("#optional", elements(optional.stream().toList(), declared));
    }
    return List.of(classes.name(JdkScalars.type(value), declared), JdkScalars.format(value));
  }

  private List<?> elements(Collection<?> items, Set<Class<?>> declared) {
    return items.stream().map(item -> write(item, declared)).toList();
  }

  private List<?> collection(Object value, Class<?> type, Set<Class<?>> declared) {
    var kind = JdkCollections.kind(type);
    var items = value instanceof Map<?, ?> map ? map.entrySet() : (Collection<?>) value;
    var keys = value instanceof Map<?, ?> map ? map.keySet() : items;
    // In a cycle, an element can enter a set before the fields of its hash are set.
    if (keys instanceof Set<?> && !keys.containsAll(new ArrayList<>(keys))) {
      throw new IllegalArgumentException("a set or map in it does not find its own keys");
    }
    var order = JdkCollections.order(value);
    return Arrays.asList(
        value instanceof Map<?, ?> ? "#map" : value instanceof Set<?> ? "#set" : "#list",
        elements(items, declared),
        kind,
        order instanceof Class<?> constants
            ? List.of("#enum", classes.name(constants, declared))
            : write(order, declared),
        JdkCollections.isReadOnly(type));
  }

  @SuppressWarnings("ReferenceEquality") // only the same object closes a cycle
  private List<?> fields(Object value, Set<Class<?>> declared) {
    for (int level = 0; level < enclosing.size(); level++) {
      if (enclosing.get(level) == value) {
        cyclic = true;
        return List.of("#outer", level);
      }
    }
    if (!written.add(value) && cyclic && ++repeats > MAX_REPEATS_IN_CYCLES) {
      throw new IllegalArgumentException(
          "its cycles repeat objects more than " + MAX_REPEATS_IN_CYCLES + " times");
    }
    var layout = ObjectFields.of(value.getClass());
    var name = classes.name(value.getClass(), declared);
    var state = new TreeMap<String, @Nullable Object>();
    enclosing.add(value);
    try {
      if (!layout.isComplete()) {
        if (!(value instanceof Collection<?> || value instanceof Map<?, ?>)) {
          throw new IllegalArgumentException(name + " has hidden state of " + layout.base());
        }
        state.put(INHERITED, collection(value, layout.base(), declared));
      }
      layout.byName().forEach((key, field) -> add(state, key, field, value, declared));
    } finally {
      enclosing.removeLast();
    }
    return List.of(name, state);
  }

  private void add(
      Map<String, @Nullable Object> state,
      String key,
      Field field,
      Object owner,
      Set<Class<?>> declared) {
    boolean optional = Modifier.isTransient(field.getModifiers());
    if (optional && !withTransients) {
      return;
    }
    try {
      var inner = ObjectFields.of(owner.getClass()).declared(declared, field);
      state.put(key, write(ReflectionUtils.getField(field, owner), inner));
    } catch (RuntimeException e) {
      if (!optional) {
        throw e;
      }
    }
  }
}
