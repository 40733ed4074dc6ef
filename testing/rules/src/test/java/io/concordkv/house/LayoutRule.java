package io.concordkv.house;

import com.tngtech.archunit.core.domain.JavaClasses;
import java.util.List;

/// An architecture rule.
///
/// @param name the rule as a sentence
/// @param breaches violations, one line each
record LayoutRule(String name, Breaches breaches) {
  interface Breaches {
    List<String> in(ProjectLayout house, JavaClasses classes);
  }
}
