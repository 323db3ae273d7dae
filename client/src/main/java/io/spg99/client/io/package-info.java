/** What a command reads and prints: its environment and streams, JSON, tables, progress and failures. */
@NullMarked
package io.spg99.client.io;

import org.jspecify.annotations.NullMarked;
