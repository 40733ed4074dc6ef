package io.concordkv.spring.cache;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.springframework.core.ResolvableType;

/// The fields of a class outside the JDK, with the inherited ones.
///
/// @param byName a hidden field has `super.` before its name
/// @param base the nearest superclass of the JDK, whose fields cannot be read
record ObjectFields(Map<String, Field> byName, Class<?> base) {
  private static final ClassValue<ObjectFields> KNOWN =
      new ClassValue<>() {
        @Override
        protected ObjectFields computeValue(Class<?> type) {
          return inspect(type);
        }
      };

  static ObjectFields of(Class<?> type) {
    return KNOWN.get(type);
  }

  static boolean isOfJdk(Class<?> type) {
    var loader = type.getClassLoader();
    return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
  }

  private static ObjectFields inspect(Class<?> type) {
    if (type.isHidden()) {
      throw new IllegalArgumentException("a lambda has no state that can be stored");
    }
    var fields = new TreeMap<String, Field>();
    var level = type;
    for (; !isOfJdk(level); level = level.getSuperclass()) {
      for (var field : level.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers())) {
          field.setAccessible(true);
          var name = field.getName();
          while (fields.putIfAbsent(name, field) != null) {
            name = "super." + name;
          }
        }
      }
    }
    return new ObjectFields(Collections.unmodifiableMap(fields), level);
  }

  /// Whether the fields are the whole state.
  boolean isComplete() {
    return base == Object.class
        || base == Record.class
        || base == Number.class
        || base.getName().matches("java\\.util\\.Abstract[A-Za-z]+");
  }

  /// Returns `outer` with the classes in the type of a field.
  static Set<Class<?>> declared(Set<Class<?>> outer, Field field, Class<?> owner) {
    var all = new HashSet<>(outer);
    addClasses(ResolvableType.forField(field, owner), all, new HashSet<>());
    return all;
  }

  private static void addClasses(ResolvableType type, Set<Class<?>> all, Set<Object> visited) {
    if (type.isArray()) {
      addClasses(type.getComponentType(), all, visited);
    } else if (visited.add(type.getType())) {
      all.add(type.toClass());
      for (var argument : type.getGenerics()) {
        addClasses(argument, all, visited);
      }
    }
  }
}
