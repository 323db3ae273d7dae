/** The commands about the whole platform: its status, nodes, Safekeeper groups, join tokens and own keys. */
@NullMarked
package io.spg99.client.command.cluster;

import org.jspecify.annotations.NullMarked;
