package io.spg99.client.command.history;

import io.spg99.client.io.Json;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A database with its branches and their branches, each directly after its parent. */
final class BranchTree {

    /**
     * @param line the prefix of its name
     * @param indent the prefix of the lines of its branches
     */
    private record Node(Json database, String line, String indent) {}

    private final List<Node> nodes = new ArrayList<>();

    /**
     * @param databases all databases of the tenant; they are linked by ID, because a deleted parent's name can be used
     *     again
     */
    BranchTree(Json root, List<Json> databases) {
        Map<Json, List<Json>> children = databases.stream()
                .filter(database -> !database.get("id").equals(root.get("id")))
                .collect(Collectors.groupingBy(database -> database.get("parent_id")));
        Deque<Node> open = new ArrayDeque<>(List.of(new Node(root, "", "")));
        while (!open.isEmpty()) {
            Node node = open.pop();
            nodes.add(node);
            boolean last = true;
            for (Json child :
                    children.getOrDefault(node.database().get("id"), List.of()).reversed()) {
                open.push(new Node(
                        child, node.indent() + (last ? "└─ " : "├─ "), node.indent() + (last ? "   " : "│  ")));
                last = false;
            }
        }
    }

    /** Returns the databases below the root. */
    List<Json> branches() {
        return nodes.stream().skip(1).map(Node::database).toList();
    }

    /** Returns all databases, each with its line of the tree in the field {@code label}. */
    List<Json> rows() {
        return nodes.stream()
                .map(node -> node.database()
                        .with("label", node.line() + node.database().text("name")))
                .toList();
    }
}
