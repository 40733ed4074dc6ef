/// Generated data and load of a web shop, which `concord demo` shows in the console.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.demo;

import org.jspecify.annotations.NullMarked;
