/// Reads flags, environment and configuration file into the settings of a server.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.config;

import org.jspecify.annotations.NullMarked;
