package io.spg99.simulation.world;

/** Whoever has a quorum speak for it, and Safekeepers promise to it. */
interface Owner {

    SimProcess instance();

    long ownerToken();
}
