/** The commands that show what databases do: load, queries, logs, events, clients, jobs and the audit log. */
@NullMarked
package io.spg99.client.command.monitoring;

import org.jspecify.annotations.NullMarked;
