/// Tests of the description of a cluster and of its findings.
@NullMarked
package io.concordkv.inspection.cluster;

import org.jspecify.annotations.NullMarked;
