/// The open transactions of all members.
@NullMarked
package io.concordkv.server.inspection.transactions;

import org.jspecify.annotations.NullMarked;
