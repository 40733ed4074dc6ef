/// The swarm test for storage engines: one engine on a simulated disk. The seed determines its
/// options, operations and faults. A model keeps the allowed contents.
///
/// [EngineRun] runs one seed. [EngineSim] is the program that runs many seeds.
@NullMarked
package io.concordkv.sim.engine;

import org.jspecify.annotations.NullMarked;
