package io.concordkv.spring.cache;

import java.lang.reflect.Array;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.util.ReflectionUtils;

/// Builds one object from a tree of [StateWriter]. A malformed tree causes a `RuntimeException`.
final class StateReader {
  private static final SpringObjenesis BLANK_OBJECTS = new SpringObjenesis();

  private final PermittedClasses classes;

  /// The objects with fields around the current one. The element for a record is null, because the
  /// record does not exist yet.
  private final List<@Nullable Object> enclosing = new ArrayList<>();

  StateReader(PermittedClasses classes) {
    this.classes = classes;
  }

  @Nullable Object read(@Nullable Object tree) {
    return read(tree, Set.of());
  }

  private @Nullable Object read(@Nullable Object tree, Set<Class<?>> declared) {
    if (!(tree instanceof List<?> node)) {
      return tree;
    }
    var head = (String) node.get(0);
    var body = node.get(1);
    return switch (head) {
      case "#list", "#set", "#map" -> {
        var target = JdkCollections.create((String) node.get(2), read(node.get(3), declared));
        elements(body, declared).forEach(item -> JdkCollections.add(target, item));
        yield (Boolean) node.get(4) ? JdkCollections.readOnly(target) : target;
      }
      case "#entry" -> {
        var pair = elements(body, declared);
        yield new AbstractMap.SimpleEntry<>(pair.get(0), pair.get(1));
      }
      case "#optional" -> elements(body, declared).stream().findFirst();
      case "#order" -> Objects.requireNonNull(JdkCollections.ORDERS.get((String) body));
      case "#enum" -> classes.load((String) body, declared).asSubclass(Enum.class);
      case "#outer" ->
          Objects.requireNonNull(enclosing.get((Integer) body), "a record contains itself");
      default -> instance(classes.load(head, declared), body, declared);
    };
  }

  private List<?> elements(Object items, Set<Class<?>> declared) {
    return ((List<?>) items).stream().map(item -> read(item, declared)).toList();
  }

  private Object instance(Class<?> type, Object body, Set<Class<?>> declared) {
    if (type.isEnum()) {
      return Stream.of(type.getEnumConstants())
          .filter(constant -> ((Enum<?>) constant).name().equals(body))
          .findFirst()
          .orElseThrow(() -> new IllegalArgumentException(type + " has no constant " + body));
    } else if (Object[].class.isAssignableFrom(type)) {
      var items = elements(body, declared);
      return items.toArray((Object[]) Array.newInstance(type.getComponentType(), items.size()));
    } else if (ObjectFields.isOfJdk(type)) {
      return JdkScalars.parse(type, (String) body);
    }
    try {
      return fromFields(type, (Map<?, ?>) body, declared);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(
          "cannot create " + type.getName() + ": " + Objects.requireNonNullElse(e.getCause(), e),
          e);
    }
  }

  private Object fromFields(Class<?> type, Map<?, ?> state, Set<Class<?>> declared)
      throws ReflectiveOperationException {
    var layout = ObjectFields.of(type);
    var stored = new HashMap<Object, Object>(state);
    var inherited = (List<?>) stored.remove(StateWriter.INHERITED);
    if (!layout.byName().keySet().containsAll(stored.keySet())
        || layout.isComplete() != (inherited == null)) {
      throw otherFields(type);
    }
    var object = type.isRecord() ? null : blank(type, layout);
    var values = new HashMap<String, @Nullable Object>();
    enclosing.add(object);
    // In a cycle, the object can enter a set before all its fields are set. Its id must be there.
    var scalarsFirst = new ArrayList<>(layout.byName().entrySet());
    scalarsFirst.sort(
        Comparator.comparing(entry ->
            stored.get(entry.getKey()) instanceof List<?> node
                && !(node.get(1) instanceof String)));
    for (var entry : scalarsFirst) {
      var field = entry.getValue();
      if (stored.containsKey(entry.getKey())) {
        var value = read(stored.get(entry.getKey()), layout.declared(declared, field));
        if (object == null) {
          values.put(entry.getKey(), value);
        } else {
          field.set(object, value);
        }
      } else if (!Modifier.isTransient(field.getModifiers())) {
        throw otherFields(type);
      }
    }
    if (object != null && inherited != null) {
      if (!Objects.equals(read(inherited.get(3), declared), JdkCollections.order(object))) {
        throw new IllegalArgumentException("a new " + type.getName() + " has another comparator");
      }
      elements(inherited.get(1), declared).forEach(item -> JdkCollections.add(object, item));
    }
    enclosing.removeLast();
    if (object != null) {
      return object;
    }
    var components = List.of(type.getRecordComponents());
    var types = components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new);
    return ReflectionUtils.accessibleConstructor(type, types)
        .newInstance(components.stream().map(each -> values.get(each.getName())).toArray());
  }

  /// A constructor without parameters sets the transient fields and the state of the JDK's class.
  private static Object blank(Class<?> type, ObjectFields layout)
      throws ReflectiveOperationException {
    if (Modifier.isAbstract(type.getModifiers())) {
      throw new InstantiationException("it is abstract");
    }
    try {
      return ReflectionUtils.accessibleConstructor(type).newInstance();
    } catch (NoSuchMethodException none) {
      if (!layout.isComplete()) {
        throw none;
      }
      return BLANK_OBJECTS.newInstance(type);
    }
  }

  private static IllegalArgumentException otherFields(Class<?> type) {
    return new IllegalArgumentException("it was stored with other fields of " + type.getName());
  }
}
