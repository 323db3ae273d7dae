package io.spg99.control.sibling;

import io.spg99.base.thread.Delay;
import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingAnswer.Sibling;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.compute.sibling.SiblingRequest.Kind;
import io.spg99.compute.sibling.SiblingService;
import io.spg99.control.sibling.SiblingServer.Ask;
import io.spg99.control.sibling.SiblingServer.Command;
import io.spg99.control.sibling.SiblingServer.Reply;
import io.spg99.storage.MessageTooLargeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/** Sends a request to the {@link SiblingServer} of a control node, and to another one if that node is lost. */
public final class SiblingClient implements SiblingService {

    /** The list stays in the memory of the node and of the session. */
    private static final int MAX_LISTED = 100_000;

    private static final Duration REPLY_LIMIT = SiblingServer.REPLY_WITHIN.multipliedBy(2);

    /** The cluster replaces a lost control node in less time. */
    private static final Duration SILENCE_LIMIT = Duration.ofSeconds(20);

    private static final Duration TOTAL_LIMIT = Duration.ofMinutes(10);
    private static final Duration PAUSE = Duration.ofMillis(50);

    /**
     * The progress of one request.
     *
     * @param heard when a control node last replied
     * @param begun whether a control node may have begun the work
     */
    private record Attempt(SiblingRequest request, BooleanSupplier wanted, Instant end, Instant heard, boolean begun) {

        Attempt after(Optional<Reply> reply) {
            return new Attempt(
                    request,
                    wanted,
                    end,
                    reply.isPresent() ? Instant.now() : heard,
                    begun || reply.map(Reply::begun).orElse(true));
        }

        boolean isOver() {
            Instant now = Instant.now();
            return now.isAfter(end) || now.isAfter(heard.plus(SILENCE_LIMIT)) || !wanted.getAsBoolean();
        }
    }

    private final ActorSystem<?> system;

    public SiblingClient(ActorSystem<?> system) {
        this.system = system;
    }

    @Override
    public CompletionStage<SiblingAnswer> ask(SiblingRequest request, BooleanSupplier wanted) {
        return request.kind() == Kind.LIST ? list(request, wanted, new ArrayList<>()) : send(request, wanted);
    }

    private CompletionStage<SiblingAnswer> list(SiblingRequest request, BooleanSupplier wanted, List<Sibling> found) {
        String after = found.isEmpty() ? "" : found.getLast().name();
        SiblingRequest page = new SiblingRequest(
                request.id() + "/" + found.size(), request.caller(), Kind.LIST, after, request.options());
        return send(page, wanted).thenCompose(answer -> {
            found.addAll(answer.databases());
            if (found.size() > MAX_LISTED) {
                return CompletableFuture.completedStage(SiblingAnswer.error(
                        "54000",
                        "SQL cannot list more than " + MAX_LISTED + " databases",
                        "Use the API, or add the condition datname = current_database()."));
            }
            return answer.databases().size() < SiblingStatements.PAGE
                    ? CompletableFuture.completedStage(new SiblingAnswer(answer.message(), found))
                    : list(request, wanted, found);
        });
    }

    private CompletionStage<SiblingAnswer> send(SiblingRequest request, BooleanSupplier wanted) {
        Instant now = Instant.now();
        return send(new Attempt(request, wanted, now.plus(TOTAL_LIMIT), now, false));
    }

    private CompletionStage<SiblingAnswer> send(Attempt attempt) {
        return server().thenCompose(server -> server.isEmpty()
                ? again(attempt)
                : AskPattern.<Command, Reply>ask(
                                server.get(),
                                replyTo -> new Ask(attempt.request(), attempt.begun(), replyTo),
                                REPLY_LIMIT,
                                system.scheduler())
                        .handle((reply, failure) -> Optional.ofNullable(reply)
                                .or(() -> MessageTooLargeException.in(failure).map(SiblingClient::refusal)))
                        .thenCompose(reply -> reply.flatMap(Reply::answer)
                                .map(CompletableFuture::completedStage)
                                .orElseGet(() -> again(attempt.after(reply)))));
    }

    private static Reply refusal(MessageTooLargeException failure) {
        return new Reply(
                Optional.of(
                        SiblingAnswer.error("54000", failure.getMessage(), "Check whether the statement took effect.")),
                true);
    }

    private CompletionStage<SiblingAnswer> again(Attempt attempt) {
        return Delay.of(PAUSE)
                .then(() -> attempt.isOver() ? CompletableFuture.completedStage(unanswered(attempt)) : send(attempt));
    }

    private static SiblingAnswer unanswered(Attempt attempt) {
        return attempt.begun() && attempt.request().kind() != Kind.LIST
                ? SiblingAnswer.error(
                        "40003",
                        "the control plane did not report the outcome of the statement",
                        "The statement may still take effect. Check before you repeat it.")
                : SiblingAnswer.error(
                        StatementRefusal.UNAVAILABLE,
                        "the tenant's other databases cannot be reached, because no control node answers",
                        "Try again in a moment.");
    }

    /** The choice stays the same while the same nodes are reachable, so a request returns to the node that has it. */
    private CompletionStage<Optional<ActorRef<Command>>> server() {
        Comparator<ActorRef<Command>> ownFirst = Comparator.<ActorRef<Command>, Boolean>comparing(
                        server -> server.path().address().hasGlobalScope())
                .thenComparingInt(server -> (system.address() + server.path().toString()).hashCode());
        return AskPattern.<Receptionist.Command, Receptionist.Listing>ask(
                        system.receptionist(),
                        replyTo -> Receptionist.find(SiblingServer.KEY, replyTo),
                        REPLY_LIMIT,
                        system.scheduler())
                .handle((listing, timeout) -> listing == null
                        ? Optional.empty()
                        : listing.getServiceInstances(SiblingServer.KEY).stream()
                                .min(ownFirst));
    }
}
