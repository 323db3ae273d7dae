/**
 * Holds the ports through which the API sees and changes the cluster: its health, nodes, Gateways, keys and unknown
 * timelines. The server implements most of them.
 */
@NullMarked
package io.spg99.control.cluster;

import org.jspecify.annotations.NullMarked;
