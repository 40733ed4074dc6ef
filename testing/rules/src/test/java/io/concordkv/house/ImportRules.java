package io.concordkv.house;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Rules for dependencies between modules.
final class ImportRules {
  /// Packages that may use gRPC. `bench` acts as a client.
  private static final List<String> GRPC =
      List.of(
          "transport.grpc",
          "proto",
          "edge",
          "index.service",
          "series",
          "inspection",
          "server",
          "client",
          "spring",
          "bench");

  private static final List<String> PLATFORM =
      List.of("java.", "javax.crypto.", "org.jspecify.annotations.");

  static final List<LayoutRule> RULES =
      List.of(
          new LayoutRule("imports_go_down_only", ImportRules::uphill),
          new LayoutRule("packages_are_free_of_cycles", ImportRules::cycles),
          new LayoutRule("internal_packages_keep_their_order", ImportRules::layers),
          new LayoutRule("storage_packages_keep_their_order", ImportRules::storageOrder),
          new LayoutRule("node_packages_keep_their_order", ImportRules::nodeOrder),
          new LayoutRule("lucene_code_knows_no_node", ImportRules::lucene),
          new LayoutRule("remote_calls_appear_at_the_doors_only", ImportRules::grpc),
          new LayoutRule("the_ground_uses_nothing_but_the_platform", ImportRules::thirdParty));

  private ImportRules() {}

  private static List<String> uphill(ProjectLayout house, JavaClasses classes) {
    return dependencies(
        classes,
        dependency -> {
          var from = house.room(dependency.getOriginClass());
          var to = house.room(dependency.getTargetClass());
          return from.isPresent()
              && to.isPresent()
              && !from.equals(to)
              && !house.isIn(
                  dependency.getTargetClass(),
                  ProjectLayout.SEES.getOrDefault(from.get(), List.of()));
        });
  }

  private static List<String> layers(ProjectLayout house, JavaClasses classes) {
    return dependencies(
        classes,
        dependency -> {
          var from = house.layer(dependency.getOriginClass());
          var to = house.layer(dependency.getTargetClass());
          var room = house.room(dependency.getTargetClass());
          boolean sameRoom = house.room(dependency.getOriginClass()).equals(room);
          if (from.isPresent() && sameRoom && !from.equals(to)) {
            return to.isEmpty()
                || !ProjectLayout.LAYERS.getOrDefault(from.get(), List.of()).contains(to.get());
          }
          return to.isPresent() && !sameRoom;
        });
  }

  private static List<String> storageOrder(ProjectLayout house, JavaClasses classes) {
    return dependencies(
        classes,
        dependency -> {
          int from = house.storagePosition(dependency.getOriginClass());
          return from >= 0 && from < house.storagePosition(dependency.getTargetClass());
        });
  }

  private static List<String> nodeOrder(ProjectLayout house, JavaClasses classes) {
    return dependencies(
        classes,
        dependency -> {
          int from = house.nodePosition(dependency.getOriginClass());
          return from >= 0 && from < house.nodePosition(dependency.getTargetClass());
        });
  }

  /// Only the service of the module `index` uses the store and the network.
  private static List<String> lucene(ProjectLayout house, JavaClasses classes) {
    return dependencies(
        classes,
        dependency ->
            house.isIn(dependency.getOriginClass(), List.of("index"))
                && !house.isIn(dependency.getOriginClass(), List.of("index.service"))
                && house.isIn(dependency.getTargetClass(), List.of("edge", "node", "mvcc")));
  }

  private static List<String> cycles(ProjectLayout house, JavaClasses classes) {
    var result =
        slices()
            .matching(house.root() + ".(**)")
            .should()
            .beFreeOfCycles()
            .allowEmptyShould(true)
            .evaluate(classes.that(inHouse(house)));
    return result.getFailureReport().getDetails();
  }

  private static List<String> grpc(ProjectLayout house, JavaClasses classes) {
    return dependencies(
        classes,
        dependency ->
            dependency.getTargetClass().getPackageName().startsWith("io.grpc")
                && house.room(dependency.getOriginClass()).isPresent()
                && !house.isIn(dependency.getOriginClass(), GRPC));
  }

  private static List<String> thirdParty(ProjectLayout house, JavaClasses classes) {
    return dependencies(
        classes,
        dependency -> {
          var target = dependency.getTargetClass().getBaseComponentType();
          return house.isIn(dependency.getOriginClass(), ProjectLayout.BARE)
              && !target.isPrimitive()
              && !target.getName().startsWith(house.root())
              && PLATFORM.stream().noneMatch(target.getName()::startsWith);
        });
  }

  private static DescribedPredicate<JavaClass> inHouse(ProjectLayout house) {
    return DescribedPredicate.describe("in the house", type -> house.room(type).isPresent());
  }

  private static List<String> dependencies(JavaClasses classes, Predicate<Dependency> forbidden) {
    var found = new TreeSet<String>();
    for (var type : classes) {
      type.getDirectDependenciesFromSelf().stream()
          .filter(forbidden)
          .forEach(dependency ->
              found.add(
                  dependency.getOriginClass().getName()
                      + " sees "
                      + dependency.getTargetClass().getName()));
    }
    return new ArrayList<>(found);
  }
}
