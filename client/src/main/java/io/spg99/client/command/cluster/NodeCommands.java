package io.spg99.client.command.cluster;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.settings.Plural;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/** {@code spg99 nodes}: lists, drains and removes the nodes of a cluster. */
public final class NodeCommands {

    private static final String[] COLUMNS = {
        "NAME=name",
        "STATE=state",
        "ROLES=roles",
        "ADDRESS=address",
        "VERSION=version",
        "DATABASES=databases",
        "DRAINED=drained",
        "SINCE=since"
    };

    /** The states of a node that is not a member of the cluster. */
    private static final Set<String> OFF = Set.of("stopped", "down");

    /** The states that normally end within seconds, in one of {@link #OFF}. */
    private static final Set<String> ENDING = Set.of("leaving", "unreachable");

    /** An obstacle can end by itself, because the nodes need some seconds to learn of each other's changes. */
    private static final Duration OBSTACLE_LIMIT = Duration.ofSeconds(10);

    private NodeCommands() {}

    public static List<Command> all() {
        return List.of(
                Command.of(
                                "nodes",
                                "",
                                "List the nodes with their state, roles, version and room for databases.",
                                NodeCommands::list)
                        .examples("", "drain db2", "undrain db2", "remove db3"),
                Watch.always(Command.of(
                                "nodes drain",
                                "NODE",
                                "Move all databases away from a node, and give it no new ones.",
                                NodeCommands::drain))
                        .examples("db2"),
                Command.of("nodes undrain", "NODE", "Let a drained node take databases again.", NodeCommands::undrain)
                        .examples("db2"),
                Command.of(
                                "nodes remove",
                                "NODE",
                                "Remove a stopped or lost node, and revoke its certificates.",
                                NodeCommands::remove)
                        .option("-y, --yes", "Do not ask for confirmation.")
                        .option("--timeout TIME", "How long to wait for a node that is leaving (default: 60s).")
                        .examples("db3"));
    }

    /** The zone, the CPU load, the room, the disk and the obstacle to a drain have a column only if a node has one. */
    private static void list(Call call) {
        Json answer = call.api().get("/v2/nodes");
        Json room = answer.get("room");
        Map<String, Json> disks = call.output().isTable() ? disks(call) : Map.of();
        // Scripts expect a JSON array, so each of its items carries the cluster's room.
        List<Json> nodes = answer.items("items").stream()
                .map(node -> room.isNull() ? node : node.with("cluster_room", room))
                .map(node ->
                        disks.containsKey(node.text("name")) ? node.with("disk", disks.get(node.text("name"))) : node)
                .toList();
        List<String> columns = new ArrayList<>(List.of(COLUMNS));
        if (nodes.stream().anyMatch(node -> !node.isNull("zone"))) {
            columns.add(columns.indexOf("ADDRESS=address"), "ZONE=zone");
        }
        if (nodes.stream().anyMatch(node -> !node.isNull("cpu"))) {
            columns.add("CPU=cpu");
        }
        if (!room.isNull()) {
            columns.addAll(List.of("MEMORY=room.size_bytes", "ROOM=room.left_bytes"));
        }
        if (nodes.stream().anyMatch(node -> !node.isNull("disk"))) {
            columns.addAll(
                    List.of("CACHE=disk.cache_bytes", "BORROWED=disk.borrowed_bytes", "DISK-FREE=disk.free_bytes"));
        }
        if (nodes.stream().anyMatch(node -> !node.isNull("drain_obstacle"))) {
            columns.add("OBSTACLE=drain_obstacle");
        }
        call.printList(nodes, columns.toArray(String[]::new));
        if (call.output().isTable()) {
            call.output().raw(RoomText.of(room));
        }
    }

    /** Returns the disks by the name of their node. The nodes are listed also if their disks cannot be read. */
    private static Map<String, Json> disks(Call call) {
        Map<String, Json> disks = new HashMap<>();
        try {
            call.api()
                    .get("/v2/nodes/storage")
                    .items("compute_disks")
                    .forEach(disk -> disks.put(disk.text("name"), disk));
        } catch (Failure e) {
            return Map.of();
        }
        return disks;
    }

    public static List<Json> nodes(Call call) {
        return call.api().get("/v2/nodes").items("items");
    }

    private static void drain(Call call) {
        String name = call.argument(0);
        find(call);
        Json accepted = call.api().post(path(call) + "/drain", Json.NULL);
        AtomicReference<String> said = new AtomicReference<>("");
        long limit = Math.min(OBSTACLE_LIMIT.toNanos(), call.patience().toNanos() / 2);
        AtomicLong lastUnblocked = new AtomicLong(System.nanoTime());
        Json node = Watch.until(call, name, accepted, () -> Optional.of(find(call)), found -> {
                    Json now = found.orElseThrow();
                    if (!now.isTrue("drained")) {
                        throw Failure.failed(name + " was undrained during the wait");
                    }
                    Json obstacle = now.get("drain_obstacle");
                    if (obstacle.isNull()) {
                        lastUnblocked.set(System.nanoTime());
                    } else if (System.nanoTime() - lastUnblocked.get() > limit) {
                        throw Failure.failed(
                                "the drain of %s cannot finish, because %s. It continues by itself after that"
                                        .formatted(name, obstacle.text()));
                    }
                    String progress = progress(now);
                    if (!progress.equals(said.getAndSet(progress))) {
                        call.say(name + " is " + progress + ".");
                    }
                    return state(now).equals("drained") || OFF.contains(state(now));
                })
                .orElseThrow();
        call.printOne(node);
    }

    private static String progress(Json node) {
        if (OFF.contains(state(node))) {
            return state(node) + ", and takes no databases when it is back";
        }
        long left = node.isNull("databases") ? 0 : (long) node.number("databases");
        return left == 0 ? state(node) : "%s: %s left".formatted(state(node), Plural.of(left, "database"));
    }

    private static void undrain(Call call) {
        find(call);
        call.printOne(call.api().post(path(call) + "/undrain", Json.NULL));
    }

    private static void remove(Call call) {
        String name = call.argument(0);
        List<Json> listed = nodes(call);
        if (listed.stream().noneMatch(node -> node.text("name").equals(name))) {
            // A machine that has joined but never started is not listed.
            delete(call, listed);
            return;
        }
        Json node = Watch.until(
                        call,
                        name,
                        Json.NULL,
                        () -> Optional.of(find(call)),
                        found -> !ENDING.contains(state(found.orElseThrow())))
                .orElseThrow();
        if (!OFF.contains(state(node))) {
            throw Failure.failed("%s is %s: stop it first".formatted(name, state(node)));
        }
        delete(call, listed);
        List<String> roles = node.items("roles").stream().map(Json::text).toList();
        if (roles.contains("control")) {
            call.say("Unless a new node takes its address, delete %s from cluster.seeds on all machines."
                    .formatted(node.text("address")));
        }
        if (roles.contains("safekeeper")) {
            call.say("Replace its Safekeeper: join a machine with the same safekeeper.id. Until then, commits"
                    + " stop if another Safekeeper fails.");
        }
    }

    private static void delete(Call call, List<Json> listed) {
        String name = call.argument(0);
        call.confirm("Remove node %s from %s? Its certificates stop working.".formatted(name, call.serverUrl()));
        Json removed = call.api().deleteIfExists(path(call)).orElseThrow(() -> noSuchNode(call, listed));
        call.output().text(name + " was removed.", removed);
        removed.items("warnings").forEach(warning -> call.say(warning.text()));
    }

    /** @throws Failure if there is no such node */
    private static Json find(Call call) {
        List<Json> nodes = nodes(call);
        return nodes.stream()
                .filter(node -> node.text("name").equals(call.argument(0)))
                .findFirst()
                .orElseThrow(() -> noSuchNode(call, nodes));
    }

    private static Failure noSuchNode(Call call, List<Json> nodes) {
        return Failure.failed("there is no node '%s'; the nodes are %s"
                .formatted(
                        call.argument(0),
                        Cells.some(nodes.stream().map(node -> node.text("name")).toList())));
    }

    private static String state(Json node) {
        return node.text("state");
    }

    private static String path(Call call) {
        return Api.path("v2", "nodes", call.argument(0));
    }
}
