#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core.hpp"

/// Conversion of failures to errors with a cause and a next step.
namespace concordkv::detail {

/// The advice for a watch that cannot continue.
inline constexpr std::string_view start_over =
    "take a snapshot, read its pages, and watch after it; with etcd, watch from the revision after a read";

/// The advice for an outcome that no member can tell.
inline constexpr std::string_view read_the_data = "read the data to learn the outcome";

[[nodiscard]] bool is_one_of(std::string_view name, std::initializer_list<std::string_view> names);

[[nodiscard]] bool says_no_leader(const Status& status);
/// Whether the member cannot serve the call at present. It has not executed the call.
[[nodiscard]] bool says_ask_another(const Status& status);
/// Whether the role of the member excludes this call. It has not executed the call.
[[nodiscard]] bool says_wrong_member(const Status& status);
/// Whether a member that received a change has not executed it and never will.
[[nodiscard]] bool says_not_executed(const Status& status);

/// Whether a member has refused a call for a reason that does not end by itself.
[[nodiscard]] bool is_lasting(const Error& error);

/// Whether a member has reported a shard as unavailable.
[[nodiscard]] bool names_shard(const Error& error);
/// Returns the end of the retries with the cause of an earlier error that names a shard, unless it has a better one.
[[nodiscard]] Error caused_by(Error last, const std::optional<Error>& shard_down);

/// The error of a call that this program has cancelled.
[[nodiscard]] Error stopped(const std::string& call);
[[nodiscard]] Error rejected(const std::string& call, const Member& member, const Status& status);
[[nodiscard]] Error outcome_unknown(const std::string& call, const Member& member, const Status& status);
[[nodiscard]] Error overdue(const std::string& call, const Member& member, const Status& status);
/// @param failures the last failure of each member, at least one
[[nodiscard]] Error unreachable(const std::string& call, const std::vector<std::pair<const Member*, Status>>& failures);

}  // namespace concordkv::detail
