/// Atomic commits over several keyspaces, as one node takes part in them. [Transactions] is the
/// entrance for requests. The rules are those of the module `txn`.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.transaction;

import org.jspecify.annotations.NullMarked;
