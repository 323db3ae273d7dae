/** What Database actors and Pageservers say to each other about archives, seals and the retention of history. */
@NullMarked
package io.spg99.storage.history;

import org.jspecify.annotations.NullMarked;
