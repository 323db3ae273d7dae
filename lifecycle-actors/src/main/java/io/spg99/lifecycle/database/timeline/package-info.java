/**
 * What the Database actor knows of its timelines: how far the WAL, the snapshots and the archive have come, which
 * moments can be restored, and what expires when. It also deletes a former timeline on request.
 */
@NullMarked
package io.spg99.lifecycle.database.timeline;

import org.jspecify.annotations.NullMarked;
