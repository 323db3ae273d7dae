package io.spg99.operations.rotation;

import io.spg99.base.thread.Blocking;
import io.spg99.catalog.secret.PlatformKeyRows;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.KeyRotation;
import io.spg99.operations.rotation.RotationPlan.Order;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Asks the nodes for their keys, carries out the plan that follows from the answers, and repeats that until the plan is
 * to wait or to stop. It remembers nothing, so any control node can continue what another has begun.
 *
 * @param reseal is {@link PlatformKeyRows#replaceMasterKey}
 * @param recordCa is {@link PlatformKeyRows#replaceCa}
 * @param threads must not be bounded, because tasks wait for each other
 */
record RotationCoordinator(
        RotationPeers peers,
        BiFunction<String, String, CompletionStage<?>> reseal,
        Function<String, CompletionStage<?>> recordCa,
        Executor threads)
        implements KeyRotation {

    /** No step needs this many rounds, unless other requests interfere. */
    private static final int MOST_ROUNDS = 12;

    /** @param silent the nodes that are not in {@code states} */
    private record Survey(SortedMap<String, KeyState> states, List<Wait> silent) {}

    @Override
    public CompletionStage<Status> status() {
        return Blocking.run(threads, () -> {
            Survey survey = survey(node -> true);
            return status(survey, survey.silent());
        });
    }

    @Override
    public CompletionStage<Status> rotateMasterKey(Optional<String> replaces) {
        return Blocking.run(threads, () -> {
            String old = replaces.orElseGet(() -> key(MasterKeyPlan.keys(
                            survey(RotationPeers::isControl).states()))
                    .fingerprint());
            return run(
                    RotationPeers::isControl,
                    survey -> survey.silent().isEmpty()
                            ? MasterKeyPlan.next(survey.states(), old)
                            : new RotationPlan.Refused("a new master key must reach every control node, but "
                                    + survey.silent().stream().map(Wait::reason).collect(Collectors.joining("; "))));
        });
    }

    @Override
    public CompletionStage<Status> rotateCa(CaStep step) {
        return Blocking.run(
                threads,
                () -> run(
                        node -> true,
                        survey -> survey.silent().isEmpty()
                                ? new CaPlan(survey.states()).next(step)
                                : new RotationPlan.Waiting(survey.silent())));
    }

    private Status run(Predicate<ClusterNode> involved, Function<Survey, RotationPlan> planner) {
        for (int round = 0; round < MOST_ROUNDS; round++) {
            Survey survey = survey(involved);
            RotationPlan plan = planner.apply(survey);
            List<Wait> waits = carryOut(plan);
            if (plan instanceof RotationPlan.Done || !waits.isEmpty()) {
                return status(survey, waits);
            }
        }
        throw new Refused("the keys keep changing, so another rotation may be running: see 'spg99 rotate status'");
    }

    /** Returns what must be waited for before the next round. */
    private List<Wait> carryOut(RotationPlan plan) {
        return switch (plan) {
            case RotationPlan.Done done -> List.of();
            case RotationPlan.Refused refused -> throw new Refused(refused.reason());
            case RotationPlan.Waiting waiting -> waiting.waits();
            case RotationPlan.Apply apply -> give(apply.orders()).silent();
            case RotationPlan.ResealThen then -> giveAfter(reseal.apply(then.old(), then.next()), then.orders());
            case RotationPlan.RecordCaThen then -> giveAfter(recordCa.apply(then.next()), then.orders());
        };
    }

    private List<Wait> giveAfter(CompletionStage<?> first, List<Order> orders) {
        first.toCompletableFuture().join();
        return give(orders).silent();
    }

    private Survey survey(Predicate<ClusterNode> involved) {
        return give(peers.all().stream()
                .filter(involved)
                .map(node -> new Order(node.name(), new RotationStep.Report()))
                .toList());
    }

    /** Gives all orders at once, and waits for their outcomes. */
    private Survey give(List<Order> orders) {
        List<CompletableFuture<KeyState>> answers = orders.stream()
                .<Callable<KeyState>>map(order -> () -> peers.ask(peers.named(order.node()), order.step()))
                .map(asking -> Blocking.run(threads, asking))
                .toList();
        Survey survey = new Survey(new TreeMap<>(), new ArrayList<>());
        for (int i = 0; i < orders.size(); i++) {
            String node = orders.get(i).node();
            try {
                survey.states().put(node, Blocking.await(answers.get(i)));
            } catch (IOException e) {
                survey.silent().add(new Wait(node, String.valueOf(e.getMessage())));
            }
        }
        return survey;
    }

    private static Status status(Survey survey, List<Wait> waits) {
        SortedMap<String, NodeKeys> nodes = new TreeMap<>();
        survey.states()
                .forEach((name, state) ->
                        nodes.put(name, new NodeKeys(name, state.masterKeys(), state.cas(), state.issuers())));
        survey.silent()
                .forEach(wait -> nodes.put(wait.node(), new NodeKeys(wait.node(), List.of(), List.of(), List.of())));
        CaPlan ca = new CaPlan(survey.states());
        return new Status(
                key(MasterKeyPlan.keys(survey.states())),
                key(ca.cas()),
                ca.nextStep().map(CaStep::word).orElse(null),
                List.copyOf(nodes.values()),
                waits);
    }

    private static Key key(List<String> fingerprints) {
        if (fingerprints.isEmpty()) {
            throw new Refused("no control node has reported its keys yet: try again in a moment");
        }
        return new Key(fingerprints.getFirst(), fingerprints.size() > 1 ? fingerprints.getLast() : null);
    }
}
