/**
 * The commands that use a database's history: branches, restores, restore points, diffs, upgrades and verifications.
 */
@NullMarked
package io.spg99.client.command.history;

import org.jspecify.annotations.NullMarked;
