package io.concordkv.released;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.Utf8Entry;
import java.lang.reflect.AccessFlag;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The uses of classes, methods and constructors, from the constant pools of compiled classes.
///
/// A method or constructor is used if any class calls it or has a method reference to it. A
/// top-level class is used if another one names it, or if it is a service or has a `main` method.
///
/// These need no use: overrides, the accessors of records, the generated methods of enums,
/// annotation types, and members that frameworks find by an annotation or as a service.
final class MemberUses {
  /// A class in a descriptor or a signature. Annotations name their classes only in this form.
  private static final Pattern DESCRIBED = Pattern.compile("L(io/concordkv/[\\w/$]+)");

  private final Map<String, ClassModel> scanned = new HashMap<>();
  private final Map<String, Set<ClassModel>> ancestors = new HashMap<>();
  private final Set<String> services = new HashSet<>();
  private final Set<String> usedClasses = new HashSet<>();
  private final Set<String> usedMembers = new HashSet<>();

  /// Reads all classes and service files below `directories`.
  MemberUses(List<Path> directories) throws IOException {
    for (var directory : directories) {
      try (var files = Files.walk(directory)) {
        for (var file : files.filter(Files::isRegularFile).toList()) {
          if (file.toString().endsWith(".class")) {
            var type = ClassFile.of().parse(file);
            scanned.put(name(type), type);
          } else if (file.startsWith(directory.resolve("META-INF/services"))) {
            Files.readAllLines(file).forEach(line -> services.add(line.strip().replace('.', '/')));
          }
        }
      }
    }
    scanned.values().forEach(this::addUses);
  }

  private void addUses(ClassModel user) {
    var named = new HashSet<String>();
    for (var entry : user.constantPool()) {
      if (entry instanceof MemberRefEntry member) {
        var signature = "." + member.name().stringValue() + member.type().stringValue();
        var owner = member.owner().asInternalName();
        usedMembers.add(owner + signature);
        var type = scanned.get(owner);
        if (type != null && !member.name().equalsString("<init>")) {
          ancestors(type).forEach(above -> usedMembers.add(name(above) + signature));
        }
      } else if (entry instanceof ClassEntry type) {
        named.add(type.asInternalName());
      } else if (entry instanceof Utf8Entry text) {
        DESCRIBED.matcher(text.stringValue()).results().forEach(found -> named.add(found.group(1)));
      }
    }
    named.stream()
        .map(MemberUses::topLevel)
        .filter(each -> !each.equals(topLevel(name(user))))
        .forEach(usedClasses::add);
  }

  /// Returns the public classes, methods and constructors without a use, such as `a.Door`,
  /// `a.Door.open(int, String)` and `a.Door.new()`.
  ///
  /// @param checked selects classes by their binary name
  SortedSet<String> unused(Predicate<String> checked) {
    var found = new TreeSet<String>();
    for (var type : scanned.values()) {
      var shown = name(type).replace('/', '.');
      if (!checked.test(shown)
          || type.flags().has(AccessFlag.ANNOTATION)
          || nesting(type).anyMatch(each -> !each.flags().has(AccessFlag.PUBLIC))) {
        continue;
      }
      var top = nesting(type).toList().getLast();
      if (!isUsed(top)) {
        found.add(name(top).replace('/', '.'));
        continue;
      }
      for (var method : type.methods()) {
        if (needsUse(type, method) && !usedMembers.contains(name(type) + "." + signature(method))) {
          found.add(shown + "." + shown(method));
        }
      }
    }
    return found;
  }

  private boolean isUsed(ClassModel top) {
    return usedClasses.contains(name(top))
        || services.stream().anyMatch(service -> topLevel(service).equals(name(top)))
        || top.methods().stream().anyMatch(method -> method.methodName().equalsString("main"));
  }

  private boolean needsUse(ClassModel type, MethodModel method) {
    var name = method.methodName().stringValue();
    if (!method.flags().has(AccessFlag.PUBLIC)
        || method.flags().has(AccessFlag.SYNTHETIC)
        || isAnnotated(method)
        || name.equals("main")) {
      return false;
    } else if (name.equals("<init>")) {
      return !signature(method).equals("<init>()V")
          || !(services.contains(name(type)) || isAnnotated(type));
    }
    boolean ofEnum =
        type.flags().has(AccessFlag.ENUM) && List.of("values", "valueOf").contains(name);
    return !ofEnum && !isAccessor(type, method) && !overrides(type, method);
  }

  private static boolean isAccessor(ClassModel type, MethodModel method) {
    return method.methodTypeSymbol().parameterCount() == 0
        && type.findAttribute(Attributes.record()).stream()
            .flatMap(record -> record.components().stream())
            .anyMatch(component -> component.name().equals(method.methodName()));
  }

  /// A generic or covariant override has another descriptor, but its bridge method calls it.
  private boolean overrides(ClassModel type, MethodModel method) {
    var signature = signature(method);
    return !method.flags().has(AccessFlag.STATIC)
        && ancestors(type).stream()
            .flatMap(above -> above.methods().stream())
            .anyMatch(each -> signature(each).equals(signature));
  }

  private Set<ClassModel> ancestors(ClassModel type) {
    var all = ancestors.get(name(type));
    if (all == null) {
      all = new LinkedHashSet<>();
      var direct = new ArrayList<>(type.interfaces());
      type.superclass().ifPresent(direct::add);
      for (var each : direct) {
        var name = each.asInternalName();
        var parent = Objects.requireNonNullElseGet(scanned.get(name), () -> load(name));
        all.add(parent);
        all.addAll(ancestors(parent));
      }
      ancestors.put(name(type), all);
    }
    return all;
  }

  private static ClassModel load(String name) {
    try (var in = MemberUses.class.getResourceAsStream("/" + name + ".class")) {
      return ClassFile.of().parse(Objects.requireNonNull(in, name).readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// A class, and then the classes around it.
  private Stream<ClassModel> nesting(ClassModel type) {
    return Stream.iterate(
            name(type),
            name -> !name.isEmpty(),
            name -> name.substring(0, Math.max(0, name.lastIndexOf('$'))))
        .flatMap(name -> Stream.ofNullable(scanned.get(name)));
  }

  private static boolean isAnnotated(AttributedElement element) {
    return element.findAttribute(Attributes.runtimeVisibleAnnotations()).isPresent();
  }

  private static String name(ClassModel type) {
    return type.thisClass().asInternalName();
  }

  private static String topLevel(String name) {
    int nested = name.indexOf('$');
    return nested < 0 ? name : name.substring(0, nested);
  }

  private static String signature(MethodModel method) {
    return method.methodName().stringValue() + method.methodType().stringValue();
  }

  private static String shown(MethodModel method) {
    return method.methodName().stringValue().replace("<init>", "new")
        + method.methodTypeSymbol().parameterList().stream()
            .map(parameter -> parameter.displayName().replaceFirst(".*\\$", ""))
            .collect(Collectors.joining(", ", "(", ")"));
  }
}
