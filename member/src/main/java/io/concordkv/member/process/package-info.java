/// Runs a node as a process, from its settings to its shutdown.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.process;

import org.jspecify.annotations.NullMarked;
