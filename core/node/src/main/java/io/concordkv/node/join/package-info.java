/// Members that all have the same settings: an empty one joins or replaces itself, and only an
/// explicit command founds a cluster. The messages are in docs/formats/join.md.
///
/// Invariants:
/// - Each start of an empty process has a random member id. So no process inherits the votes or the
///   acknowledgements of another one, however old a response is.
/// - A process accepts one founding or one admission.
/// - A founding names the ids of all expected members, which were empty at one moment. The
///   majorities of two foundings would share a process, so at most one of them serves.
/// - Data is moved aside only if it records the removal of its member, or its own cluster reports
///   it.
/// - A reported URL is only dialed. Each member stores its own URLs, and no other ones.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.join;

import org.jspecify.annotations.NullMarked;
