/// Users, roles and permissions: the replicated state, its changes, and the decisions that follow
/// from it. The formats are docs/formats/command.md and docs/formats/shard.md.
///
/// [AuthStore] holds the state. Each change of it is a log command ([AuthChange]). Sessions of
/// logged-in users ([UserSessions]) are in memory only.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.auth;

import org.jspecify.annotations.NullMarked;
