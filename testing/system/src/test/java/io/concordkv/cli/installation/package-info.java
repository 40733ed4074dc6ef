/// Tests of the launcher and of the archive.
@NullMarked
package io.concordkv.cli.installation;

import org.jspecify.annotations.NullMarked;
