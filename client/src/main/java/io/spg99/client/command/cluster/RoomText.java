package io.spg99.client.command.cluster;

import io.spg99.base.text.Sizes;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Json;

/** Describes the room of a cluster in sentences, for {@code nodes} and {@code status}. */
final class RoomText {

    private RoomText() {}

    /** Returns the lines that follow a table. There are none if the platform reports no room. */
    static String of(Json room) {
        if (room.isNull()) {
            return "";
        }
        if (room.number("compute_nodes") == 0) {
            return "\nNo compute node takes databases.\n";
        }
        return "\n" + left(room) + waiting(room) + "\n" + survival(room) + "\n";
    }

    private static String left(Json room) {
        return "Room left for databases: %s of %s%s."
                .formatted(
                        Sizes.format(room.number("left_bytes")),
                        Sizes.format(room.number("size_bytes")),
                        room.number("unmeasured_nodes") == 0 ? "" : ", on the nodes that report their size");
    }

    private static String waiting(Json room) {
        long wakes = (long) room.number("waiting_wakes");
        return wakes == 0 ? "" : " %d %s for room.".formatted(wakes, wakes == 1 ? "wake waits" : "wakes wait");
    }

    private static String survival(Json room) {
        String loss = "survive the loss of its largest node, " + Cells.text("name", room.get("largest_node"));
        return switch (room.text("survives_largest_node")) {
            case "yes" -> "The cluster would %s.".formatted(loss);
            case "no" ->
                "The cluster would not %s: the others lack %s."
                        .formatted(loss, Sizes.format(room.number("missing_bytes")));
            case "single_node" -> "Only one compute node takes databases, so no other could take over.";
            default ->
                "It is unknown whether the cluster would survive the loss of its largest node, because a node"
                        + " does not report its size.";
        };
    }
}
