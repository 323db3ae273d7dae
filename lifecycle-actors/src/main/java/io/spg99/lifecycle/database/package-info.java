/**
 * The Database actor, with its protocol, its stored state and the ports that it needs. The names of these classes are
 * stored, travel between nodes, or are used by other modules, so they must stay in this package.
 *
 * <p>The parts of the actor are in the sub-packages. Each of these may use only those before it, and none may use the
 * class {@link io.spg99.lifecycle.database.Database} itself, which creates the parts: {@code event}, {@code message},
 * {@code context}, {@code children}, {@code usage}, {@code timeline}, {@code slot}, {@code scaling}, {@code replica},
 * {@code status}, {@code writer}, {@code standby}, {@code capacity}, {@code job},
 * {@code provisioning}, {@code history}, {@code routing}. The parts are public only so that they can use each other,
 * and other modules must not use them. {@code ArchitectureTest} checks these rules.
 */
@NullMarked
package io.spg99.lifecycle.database;

import org.jspecify.annotations.NullMarked;
