/**
 * The protocol of the Database actor, its stored state, and the ports and settings that it needs. The journal names
 * {@code DatabaseState} and {@code DatabaseEvent}, so they must keep their packages. The actor's parts are in the
 * sub-packages, and {@code lifecycle.actor} puts them together. The parts are public only so that they can use each
 * other, and other modules must not use them.
 */
@NullMarked
package io.spg99.lifecycle.database;

import org.jspecify.annotations.NullMarked;
