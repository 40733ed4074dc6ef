/// Servers with certificates and users, and the programs and libraries that use them.
@NullMarked
package io.concordkv.cli.secure;

import org.jspecify.annotations.NullMarked;
