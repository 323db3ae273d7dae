/**
 * This package has the WAL quorum, which is the proposer of a timeline's Paxos. Two of the timeline's three Safekeepers
 * decide where it ends and what is durable.
 */
@NullMarked
package io.spg99.storage.quorum;

import org.jspecify.annotations.NullMarked;
