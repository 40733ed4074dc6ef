/// The commands that list and end the watches and connections of clients.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.clients;

import org.jspecify.annotations.NullMarked;
