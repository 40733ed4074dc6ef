package io.concordkv.testkit;

/// Unwinds the task in which a node died. Only the simulation catches it, so the node executes
/// nothing else.
public final class PowerCut extends Error {
  PowerCut(String node, long operation) {
    super("node " + node + " died at file operation " + operation, null, false, false);
  }
}
