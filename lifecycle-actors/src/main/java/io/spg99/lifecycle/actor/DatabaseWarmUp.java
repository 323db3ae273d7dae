package io.spg99.lifecycle.actor;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.serialization.jackson.JacksonObjectMapperProvider;

/**
 * Does the work that the first Database actor of a node would otherwise do while its clients wait. Starting the journal
 * plugin and building the serializers takes seconds. Each run adds one event to the journal, under the node's name.
 */
public final class DatabaseWarmUp {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** No database has this ID. */
    private static final String NO_DATABASE = "warm-up";

    private DatabaseWarmUp() {}

    /** The result never fails, because the node also works without a warm-up. Its first requests are then slower. */
    public static CompletionStage<Done> run(ActorSystem<?> system, DatabaseServices services, Executor blocking) {
        ActorRef<ActorRef<Done>> writer = Supervisor.of(system)
                .spawn(new OneEvent(services.workerId()), "warm-up-journal", OnFailure.RESTART_UNTIL_DONE);
        ActorRef<Database.Command> database = Supervisor.of(system)
                .spawn(
                        DatabaseActor.create(NO_DATABASE, system.ignoreRef(), services),
                        "warm-up-database",
                        OnFailure.RESTART_UNTIL_DONE);
        return CompletableFuture.allOf(
                        CompletableFuture.runAsync(() -> buildSerializers(system), blocking),
                        AskPattern.<ActorRef<Done>, Done>ask(writer, replyTo -> replyTo, LIMIT, system.scheduler())
                                .toCompletableFuture(),
                        AskPattern.ask(database, Database.Describe::new, LIMIT, system.scheduler())
                                .toCompletableFuture())
                .handle((done, failure) -> {
                    database.tell(Database.Leave.INSTANCE);
                    return Done.getInstance();
                });
    }

    /** Jackson builds and caches a type's serializer when it is asked for a writer of that type. */
    private static void buildSerializers(ActorSystem<?> system) {
        ObjectMapper mapper = JacksonObjectMapperProvider.get(system).getOrCreate("jackson-cbor", Optional.empty());
        Stream.of(DatabaseEvent.class, DatabaseState.class, GenerationCommand.class, GenerationEvent.class)
                .flatMap(root -> Stream.of(root.getPermittedSubclasses()))
                .filter(Class::isRecord)
                .forEach(type -> {
                    mapper.writerFor(type);
                    mapper.readerFor(type);
                });
    }

    /** Persists one event, answers, and stops. */
    private static final class OneEvent extends EventSourcedBehavior<ActorRef<Done>, DatabaseEvent, Done> {

        OneEvent(String node) {
            super(PersistenceId.ofUniqueId("WarmUp|" + node));
        }

        @Override
        public Done emptyState() {
            return Done.getInstance();
        }

        @Override
        public CommandHandler<ActorRef<Done>, DatabaseEvent, Done> commandHandler() {
            return (state, replyTo) -> Effect()
                    .persist(new DatabaseEvent.CooldownEnded(Instant.now()))
                    .thenRun(() -> replyTo.tell(state))
                    .thenStop();
        }

        @Override
        public EventHandler<Done, DatabaseEvent> eventHandler() {
            return (state, event) -> state;
        }
    }
}
