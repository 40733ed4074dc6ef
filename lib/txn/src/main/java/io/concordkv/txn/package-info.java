/// Atomic commits over several keyspaces: identities, locks and the coordinator of the two-phase
/// commit. All classes are pure: inputs in, outputs out.
///
/// This package is internal.
@NullMarked
package io.concordkv.txn;

import org.jspecify.annotations.NullMarked;
