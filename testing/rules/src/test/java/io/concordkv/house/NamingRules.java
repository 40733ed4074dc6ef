package io.concordkv.house;

import static java.util.stream.Collectors.toList;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/// Rules for names, packages and file sizes.
final class NamingRules {
  static final int MAX_LINES = 500;
  static final int MAX_PACKAGE_FILES = 30;

  private static final List<String> EMPTY_WORDS =
      List.of("Manager", "Util", "Utils", "Helper", "Helpers", "Impl", "Common");

  private static final List<String> EMPTY_PACKAGES = List.of("impl", "util", "common", "manager");

  static final List<LayoutRule> RULES =
      List.of(
          new LayoutRule(
              "every_package_says_what_it_is_and_where_null_may_be", NamingRules::unmarked),
          new LayoutRule("names_say_what_a_thing_is", NamingRules::names));

  private NamingRules() {}

  private static List<String> unmarked(ProjectLayout house, JavaClasses classes) {
    var found = new TreeSet<String>();
    for (var type : ours(house, classes)) {
      boolean marked =
          type.getPackage()
              .tryGetPackageInfo()
              .map(info -> info.isAnnotatedWith(NullMarked.class))
              .orElse(false);
      if (!marked) {
        found.add(type.getPackageName() + " has no package-info with @NullMarked");
      }
    }
    return new ArrayList<>(found);
  }

  private static List<String> names(ProjectLayout house, JavaClasses classes) {
    var found = new TreeSet<String>();
    for (var type : ours(house, classes)) {
      if (EMPTY_WORDS.stream().anyMatch(type.getSimpleName()::endsWith)) {
        found.add(type.getName());
      }
      for (var part : type.getPackageName().split("\\.", -1)) {
        if (EMPTY_PACKAGES.contains(part)) {
          found.add(type.getPackageName());
        }
      }
    }
    return new ArrayList<>(found);
  }

  /// Returns the classes without generated code.
  private static List<JavaClass> ours(ProjectLayout house, JavaClasses classes) {
    return classes.stream()
        .filter(type -> house.room(type).isPresent() && !house.isIn(type, List.of("proto")))
        .toList();
  }

  /// Returns the source files below `directories` that exceed the line limit.
  static List<String> longFiles(List<Path> directories) {
    var found = new ArrayList<String>();
    for (var directory : directories) {
      try (var paths = Files.walk(directory)) {
        for (var path : paths.filter(file -> file.toString().endsWith(".java")).sorted().toList()) {
          int lines = Files.readAllLines(path).size();
          if (lines > MAX_LINES) {
            found.add(path + " has " + lines + " lines, more than " + MAX_LINES);
          }
        }
      } catch (IOException unreadable) {
        throw new UncheckedIOException(unreadable);
      }
    }
    return found;
  }

  /// Returns the packages below `directories` that exceed the limit of files.
  static List<String> crowdedPackages(List<Path> directories) {
    return javaFiles(directories).stream()
        .collect(Collectors.groupingBy(Path::getParent, TreeMap::new, Collectors.counting()))
        .entrySet()
        .stream()
        .filter(each -> each.getValue() > MAX_PACKAGE_FILES)
        .map(each ->
            each.getKey() + " has " + each.getValue() + " files, more than " + MAX_PACKAGE_FILES)
        .toList();
  }

  /// Returns the main sources of the module in `folder` that are outside its root package.
  static List<Path> outsideRootPackage(Path folder) {
    var sources = folder.resolve("src/main/java");
    var root =
        sources.resolve("io/concordkv/" + ProjectLayout.rootPackage(folder).replace('.', '/'));
    return javaFiles(List.of(sources)).stream()
        .filter(file -> !file.startsWith(root) && !file.endsWith("module-info.java"))
        .toList();
  }

  /// Returns the names that several files below `directories` have.
  static List<String> repeatedNames(List<Path> directories) {
    return javaFiles(directories).stream()
        .collect(
            Collectors.groupingBy(file -> file.getFileName().toString(), TreeMap::new, toList()))
        .entrySet()
        .stream()
        .filter(each -> each.getValue().size() > 1)
        .filter(each -> !each.getKey().endsWith("-info.java"))
        .map(each -> each.getKey() + " is in " + each.getValue())
        .toList();
  }

  static List<Path> javaFiles(List<Path> directories) {
    var found = new ArrayList<Path>();
    for (var directory : directories) {
      if (Files.isDirectory(directory)) {
        try (var paths = Files.walk(directory)) {
          paths.filter(file -> file.toString().endsWith(".java")).sorted().forEach(found::add);
        } catch (IOException unreadable) {
          throw new UncheckedIOException(unreadable);
        }
      }
    }
    return found;
  }
}
