/// The service through which backups and standby clusters read and write journals.
@NullMarked
package io.concordkv.server.copy;

import org.jspecify.annotations.NullMarked;
