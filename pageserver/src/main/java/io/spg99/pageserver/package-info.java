/**
 * The Pageserver turns WAL into snapshots. The actors here decide when each timeline gets one, and give the work to a
 * pool of workers. Everything on a Pageserver's disk is a cache of object storage.
 */
@NullMarked
package io.spg99.pageserver;

import org.jspecify.annotations.NullMarked;
