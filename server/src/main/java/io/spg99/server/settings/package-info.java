/**
 * Reads and checks the settings file and the environment, and describes a node with its roles, addresses and object
 * storage.
 */
@NullMarked
package io.spg99.server.settings;

import org.jspecify.annotations.NullMarked;
