/// The open connections and watch streams of a member, which operators can list and end.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.clients;

import org.jspecify.annotations.NullMarked;
