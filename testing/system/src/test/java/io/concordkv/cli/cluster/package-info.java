/// The cluster that all system tests start, with its commands, certificates and load.
@NullMarked
package io.concordkv.cli.cluster;

import org.jspecify.annotations.NullMarked;
