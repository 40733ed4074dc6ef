package io.concordkv.house;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.instruction.MonitorInstruction;
import java.util.ArrayList;
import java.util.List;

/// Rules that confine state to its loop: code that runs on one thread needs no locks.
final class ThreadRules {
  static final List<LayoutRule> RULES =
      List.of(
          new LayoutRule("loops_use_no_concurrency_classes", ThreadRules::concurrency),
          new LayoutRule("loops_have_no_volatile_fields", ThreadRules::volatiles),
          new LayoutRule("loops_never_synchronize", ThreadRules::locks));

  private ThreadRules() {}

  private static List<String> concurrency(ProjectLayout house, JavaClasses classes) {
    var found = new ArrayList<String>();
    for (var type : owned(house, classes)) {
      type.getDirectDependenciesFromSelf().stream()
          .map(dependency -> dependency.getTargetClass().getBaseComponentType())
          .filter(target -> target.getPackageName().startsWith("java.util.concurrent"))
          .map(target -> type.getName() + " uses " + target.getName())
          .distinct()
          .sorted()
          .forEach(found::add);
    }
    return found;
  }

  private static List<String> volatiles(ProjectLayout house, JavaClasses classes) {
    return owned(house, classes).stream()
        .flatMap(type -> type.getFields().stream())
        .filter(field -> field.getModifiers().contains(JavaModifier.VOLATILE))
        .map(field -> field.getFullName())
        .sorted()
        .toList();
  }

  private static List<String> locks(ProjectLayout house, JavaClasses classes) {
    var found = new ArrayList<String>();
    for (var type : owned(house, classes)) {
      type.getMethods().stream()
          .filter(method -> method.getModifiers().contains(JavaModifier.SYNCHRONIZED))
          .forEach(method -> found.add(method.getFullName() + " is synchronized"));
      lockingMethods(type).forEach(method -> found.add(type.getName() + "." + method + " locks"));
    }
    return found;
  }

  /// Finds synchronized blocks, which only their bytecode instruction shows.
  private static List<String> lockingMethods(JavaClass type) {
    var source = type.getSource().orElseThrow();
    try (var in = source.getUri().toURL().openStream()) {
      return ClassFile.of().parse(in.readAllBytes()).methods().stream()
          .filter(method ->
              method.code().stream()
                  .flatMap(code -> code.elementStream())
                  .anyMatch(MonitorInstruction.class::isInstance))
          .map(method -> method.methodName().stringValue())
          .toList();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private static List<JavaClass> owned(ProjectLayout house, JavaClasses classes) {
    return classes.stream().filter(type -> house.isIn(type, ProjectLayout.LOOP_OWNED)).toList();
  }
}
