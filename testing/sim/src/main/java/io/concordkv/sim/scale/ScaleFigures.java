package io.concordkv.sim.scale;

/// The figures of one load in a [ScaleRun].
///
/// @param writesPerNode successful writes in a second of virtual time, divided by the nodes
/// @param framesPerWrite frames between all nodes
/// @param entriesPerWrite log entries, without their copies
/// @param meanBusy the share of the time in which the loop of a node is occupied, from 0 to 1
/// @param busiestToMean the occupied time of the busiest node, compared with the mean of all nodes
record ScaleFigures(
    double writesPerNode,
    double framesPerWrite,
    double entriesPerWrite,
    double meanBusy,
    double busiestToMean) {}
