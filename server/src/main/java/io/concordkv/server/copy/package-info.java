/// The service through which backups and standby clusters read and write journals.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.copy;

import org.jspecify.annotations.NullMarked;
