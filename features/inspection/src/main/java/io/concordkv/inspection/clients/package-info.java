/// The calls of `Inspection` that list and end the watches and connections of clients.
///
/// This package is internal.
@NullMarked
package io.concordkv.inspection.clients;

import org.jspecify.annotations.NullMarked;
