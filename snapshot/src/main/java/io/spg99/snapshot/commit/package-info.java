/** These objects say when a timeline's transactions committed, and which commits a person may want to undo. */
@NullMarked
package io.spg99.snapshot.commit;

import org.jspecify.annotations.NullMarked;
