package io.spg99.simulation.world;

/** A process that prepares generations through a quorum, and to which Safekeepers give their promises. */
interface Owner {

    SimProcess instance();

    long ownerToken();
}
