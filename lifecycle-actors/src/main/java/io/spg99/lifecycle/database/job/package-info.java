/** The Database actor's part in scheduled jobs: when they may run, and when the database wakes and sleeps for them. */
@NullMarked
package io.spg99.lifecycle.database.job;

import org.jspecify.annotations.NullMarked;
