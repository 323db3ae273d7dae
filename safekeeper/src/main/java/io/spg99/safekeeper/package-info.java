/**
 * This package has the Safekeeper's actors and its protocol. A Safekeeper stores WAL. Each timeline has three of them,
 * and a commit is durable once two have it.
 */
@NullMarked
package io.spg99.safekeeper;

import org.jspecify.annotations.NullMarked;
