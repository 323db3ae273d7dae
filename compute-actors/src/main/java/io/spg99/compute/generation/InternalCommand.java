package io.spg99.compute.generation;

import io.spg99.compute.slot.SlotRequest;
import io.spg99.compute.statement.StatementFigures;
import java.util.List;

/** The messages that a generation actor gets from its own timers, steps and server. They never leave the node. */
sealed interface InternalCommand extends GenerationCommand.Private {

    /** Timer messages. Each constant is also the key of its timer. */
    enum Timer implements InternalCommand {
        REPORT_NO_ROOM,
        REPORT_QUEUED,
        RELEASE_TICKET,
        REPORT_REPLAY,
        SAMPLE,
        FORWARD_LOG,
        POLL_STATEMENTS,
        DEFERRED_TASKS,
        SYNC_LOGINS,
        JOB_POLL_LIMIT,
        REPEAT_JOB_REPORT,
        RECORD_JOB_PROCESSES,
        STORE_SLOTS,
        REPORT_MAINTENANCE,
        MAINTENANCE_LIMIT,
        STOP_AFTER_HANDOVER,
        REMOVE
    }

    /** The time allowed in {@code state} has passed. */
    record DeadlinePassed(GenerationState state) implements InternalCommand {}

    /** The node has memory for the generation now. */
    enum RoomFound implements InternalCommand {
        INSTANCE
    }

    /** Another server needs the memory of this standby. */
    enum MemoryWanted implements InternalCommand {
        INSTANCE
    }

    /** The queue in which the generation waits has admitted it. */
    enum Admitted implements InternalCommand {
        INSTANCE
    }

    record StepEnded(GenerationStep step, GenerationStepResult result) implements InternalCommand {}

    /** The result of the last poll of statements, sent by a step that is still running. */
    record LastStatements(List<StatementFigures> executed) implements InternalCommand {}

    /** The step SETTLE has finished a part of its work. */
    enum SettleProgressed implements InternalCommand {
        INSTANCE
    }

    /** The server accepts connections as a primary. */
    record ServerReady(long pid) implements InternalCommand {}

    record ServerExited(long pid, int status) implements InternalCommand {}

    /** A session has changed a login role. */
    enum LoginsChanged implements InternalCommand {
        INSTANCE
    }

    /** A session has changed scheduled jobs, or a run has ended. */
    enum JobsChanged implements InternalCommand {
        INSTANCE
    }

    record SlotRequested(SlotRequest request) implements InternalCommand {}

    /** The server has logged a line for its tenant, after all earlier lines were taken. */
    enum LogAvailable implements InternalCommand {
        INSTANCE
    }
}
