package io.spg99.control.database;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;

/**
 * A page of the list of all databases.
 *
 * @param states how many databases have each state
 */
record DatabasePage(List<ObjectNode> items, long total, int limit, long offset, Map<String, Long> states) {}
