package io.concordkv.released;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.net.URISyntaxException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The public signatures of packages. For each type: kind, supertypes, constructors, methods,
/// fields and record components, one per line.
///
/// Inherited members count as members of the type, so that a member may move to a supertype.
final class PublicApi {
  private static final String OURS = "io.concordkv.";

  private final List<Class<?>> types;

  private PublicApi(List<Class<?>> types) {
    this.types = types;
  }

  /// Returns all public types in the packages of `samples`, and in their subpackages.
  static PublicApi below(List<Class<?>> samples) {
    return new PublicApi(
        samples.stream()
            .flatMap(sample -> classNames(sample).stream())
            .<Class<?>>map(PublicApi::load)
            .filter(PublicApi::visible)
            .sorted(Comparator.comparing(Class::getName))
            .toList());
  }

  /// Returns the sorted signatures by type name.
  SortedMap<String, Set<String>> signatures() {
    var all = new TreeMap<String, Set<String>>();
    types.forEach(type -> all.put(type.getName(), signatures(type)));
    return all;
  }

  /// Returns the classes in the package of `sample`, from its directory or jar.
  private static List<String> classNames(Class<?> sample) {
    try {
      var place = Path.of(sample.getProtectionDomain().getCodeSource().getLocation().toURI());
      var folder = sample.getPackageName().replace('.', '/');
      if (Files.isDirectory(place)) {
        return classNames(sample, place.resolve(folder));
      }
      try (var jar = FileSystems.newFileSystem(place)) {
        return classNames(sample, jar.getPath(folder));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }

  private static List<String> classNames(Class<?> sample, Path folder) throws IOException {
    try (var files = Files.walk(folder)) {
      return files
          .map(file -> folder.relativize(file).toString().replace('/', '.'))
          .filter(name -> name.endsWith(".class") && !name.endsWith("package-info.class"))
          .map(name -> sample.getPackageName() + "." + name.substring(0, name.length() - 6))
          .toList();
    }
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name, false, PublicApi.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Set<String> signatures(Class<?> type) {
    var lines = new TreeSet<String>();
    lines.add((kind(type) + typeParameters(type.getTypeParameters())).strip());
    supertypes(type).forEach(parent -> lines.add("is a " + parent));
    if (type.isRecord()) {
      for (var part : type.getRecordComponents()) {
        lines.add("component " + text(part.getGenericType()) + " " + part.getName());
      }
    }
    for (var maker : type.getDeclaredConstructors()) {
      if (usable(type, maker.getModifiers())) {
        lines.add(constructor(maker));
      }
    }
    members(type.getMethods(), type.getDeclaredMethods())
        .filter(method -> !method.isSynthetic() && usable(type, method.getModifiers()))
        .forEach(method -> lines.add(method(type, method)));
    members(type.getFields(), type.getDeclaredFields())
        .filter(field -> !field.isSynthetic() && usable(type, field.getModifiers()))
        .forEach(field -> lines.add(field(field)));
    return lines;
  }

  /// Omits members of platform types, which this project does not guarantee.
  private static <T extends Member> Stream<T> members(T[] inherited, T[] own) {
    return Stream.concat(Arrays.stream(inherited), Arrays.stream(own))
        .filter(member -> member.getDeclaringClass().getName().startsWith(OURS));
  }

  private static boolean visible(Class<?> type) {
    return Modifier.isPublic(type.getModifiers())
        && (type.getEnclosingClass() == null || visible(type.getEnclosingClass()));
  }

  private static boolean usable(Class<?> type, int modifiers) {
    return Modifier.isPublic(modifiers)
        || (Modifier.isProtected(modifiers) && !Modifier.isFinal(type.getModifiers()));
  }

  private static String kind(Class<?> type) {
    if (type.isRecord()) {
      return "record";
    }
    if (type.isEnum()) {
      return "enum";
    }
    if (type.isInterface()) {
      return (type.isSealed() ? "sealed " : "") + "interface";
    }
    return (type.isSealed() ? "sealed " : "") + abstractOrFinal(type.getModifiers()) + "class";
  }

  private static String abstractOrFinal(int modifiers) {
    return (Modifier.isAbstract(modifiers) ? "abstract " : "")
        + (Modifier.isFinal(modifiers) ? "final " : "");
  }

  private static Collection<String> supertypes(Class<?> type) {
    var found = new TreeSet<String>();
    var parents = new ArrayDeque<Type>(List.of(type.getGenericInterfaces()));
    if (type.getGenericSuperclass() != null) {
      parents.add(type.getGenericSuperclass());
    }
    while (!parents.isEmpty()) {
      var parent = parents.remove();
      var raw =
          parent instanceof ParameterizedType given
              ? (Class<?>) given.getRawType()
              : (Class<?>) parent;
      if (visible(raw) && raw != Object.class) {
        found.add(text(parent));
      }
      // Platform types guarantee their supertypes themselves.
      if (raw.getName().startsWith(OURS)) {
        parents.addAll(List.of(raw.getGenericInterfaces()));
        if (raw.getGenericSuperclass() != null) {
          parents.add(raw.getGenericSuperclass());
        }
      }
    }
    return found;
  }

  private static String constructor(Constructor<?> maker) {
    return access(maker.getModifiers()) + "new" + parameters(maker) + thrown(maker);
  }

  private static String method(Class<?> type, Method method) {
    int modifiers = method.getModifiers();
    // Static methods and methods of final classes cannot be overridden, so `final` has no meaning
    // there.
    boolean overridable = !Modifier.isStatic(modifiers) && !Modifier.isFinal(type.getModifiers());
    return access(modifiers)
        + (Modifier.isStatic(modifiers) ? "static " : "")
        + (overridable ? abstractOrFinal(modifiers) : "")
        + typeParameters(method.getTypeParameters())
        + text(method.getGenericReturnType())
        + " "
        + method.getName()
        + parameters(method)
        + thrown(method);
  }

  private static String field(Field field) {
    int modifiers = field.getModifiers();
    return access(modifiers)
        + (Modifier.isStatic(modifiers) ? "static " : "")
        + abstractOrFinal(modifiers)
        + text(field.getGenericType())
        + " "
        + field.getName();
  }

  private static String access(int modifiers) {
    return Modifier.isProtected(modifiers) ? "protected " : "";
  }

  private static String parameters(Executable member) {
    return Arrays.stream(member.getGenericParameterTypes())
        .map(PublicApi::text)
        .collect(Collectors.joining(", ", "(", ")"));
  }

  private static String thrown(Executable member) {
    var checked =
        Arrays.stream(member.getGenericExceptionTypes())
            .filter(type -> !(type instanceof Class<?> known) || isChecked(known))
            .map(PublicApi::text)
            .toList();
    return checked.isEmpty() ? "" : " throws " + String.join(", ", checked);
  }

  private static boolean isChecked(Class<?> type) {
    return !RuntimeException.class.isAssignableFrom(type) && !Error.class.isAssignableFrom(type);
  }

  private static String typeParameters(TypeVariable<?>[] parameters) {
    return parameters.length == 0
        ? ""
        : Arrays.stream(parameters)
            .map(one -> one.getName() + bounds(" extends ", one.getBounds()))
            .collect(Collectors.joining(", ", "<", "> "));
  }

  private static String bounds(String word, Type[] bounds) {
    var named =
        Arrays.stream(bounds).map(PublicApi::text).filter(name -> !name.equals("Object")).toList();
    return named.isEmpty() ? "" : word + String.join(" & ", named);
  }

  private static String text(Type type) {
    return switch (type) {
      case Class<?> known when known.isArray() -> text(known.getComponentType()) + "[]";
      case Class<?> known when known.getPackageName().equals("java.lang") -> known.getSimpleName();
      case Class<?> known -> known.getName();
      case GenericArrayType array -> text(array.getGenericComponentType()) + "[]";
      case ParameterizedType given ->
          text(given.getRawType())
              + Arrays.stream(given.getActualTypeArguments())
                  .map(PublicApi::text)
                  .collect(Collectors.joining(", ", "<", ">"));
      case WildcardType any ->
          "?" + bounds(" extends ", any.getUpperBounds()) + bounds(" super ", any.getLowerBounds());
      default -> type.getTypeName();
    };
  }
}
