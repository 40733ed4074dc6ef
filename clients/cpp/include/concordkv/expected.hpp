#pragma once

#include <expected>

namespace concordkv {

// NOLINTBEGIN(misc-unused-using-decls): programs use these names
using std::bad_expected_access;
using std::expected;
using std::unexpected;
// NOLINTEND(misc-unused-using-decls)

}  // namespace concordkv
