/// Commands that hold a lock or take part in an election.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.lock;

import org.jspecify.annotations.NullMarked;
