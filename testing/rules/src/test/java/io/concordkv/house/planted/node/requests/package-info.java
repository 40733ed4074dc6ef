/// A package of a node with a broken rule, for the test of the rules.
@NullMarked
package io.concordkv.house.planted.node.requests;

import org.jspecify.annotations.NullMarked;
