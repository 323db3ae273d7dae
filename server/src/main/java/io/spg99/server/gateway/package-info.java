/** Starts the role gateway, and meters its traffic. The Gateway outlives a node that the cluster has removed. */
@NullMarked
package io.spg99.server.gateway;

import org.jspecify.annotations.NullMarked;
