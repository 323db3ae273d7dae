package io.spg99.verify;

/** Whoever has a quorum speak for it, and Safekeepers promise to it. */
interface Owner {

    Instance instance();

    long ownerToken();
}
