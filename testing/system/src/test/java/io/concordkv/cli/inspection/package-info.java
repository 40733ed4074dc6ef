/// Tests of the service `Inspection` and of its commands, with real servers.
@NullMarked
package io.concordkv.cli.inspection;

import org.jspecify.annotations.NullMarked;
