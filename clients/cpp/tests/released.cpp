// Fails if a public function in the headers of directory 1 is missing from those of directory 2.

#include <iostream>
#include <span>

#include "public_calls.hpp"

int main(int count, char** values) {
  using concordkv::test::PublicCalls;
  const std::span arguments(values, static_cast<std::size_t>(count));
  const auto released = PublicCalls::in(arguments[1]);
  const auto current = PublicCalls::in(arguments[2]);
  bool kept = !released.empty();
  for (const auto& name : released) {
    if (!current.contains(name)) {
      std::cerr << name << " was removed\n";
      kept = false;
    }
  }
  return kept ? 0 : 1;
}
