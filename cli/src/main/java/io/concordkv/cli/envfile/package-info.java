/// The settings of `config.env` and `conf/config.yaml`, for clusters on this machine and the
/// command line.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.envfile;

import org.jspecify.annotations.NullMarked;
