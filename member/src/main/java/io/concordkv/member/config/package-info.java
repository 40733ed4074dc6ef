/// Reads flags, environment and configuration file into the settings of a server.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.config;

import org.jspecify.annotations.NullMarked;
