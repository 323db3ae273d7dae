/*
 * Checks the commands of the replication protocol, which pass no utility hook.
 *
 * With log_replication_commands, PostgreSQL logs each command after parsing it and before running it. The log hook
 * checks the parse tree at that moment. A command that must wait does so before it sends the first part of its answer.
 */
#include "slots.h"

#define ROW_DESCRIPTION 'T'
#define COMMAND_COMPLETE 'C'
#define READY_FOR_QUERY 'Z'

typedef enum
{
    OTHER,
    CHANGES_SLOT,
    SHOWS_POSITION,
    STREAMS
} Command;

/* The command that is running and has not begun its answer. */
static Command running;

static emit_log_hook_type next_emit_log;
static const PQcommMethods *next_methods;
static PQcommMethods methods;

static void
check_logical_slot(ReplicationKind kind, const char *name)
{
    if (kind != REPLICATION_KIND_LOGICAL)
        refuse_physical();
    check_slot_name(name);
}

static Command
check(const Node *command)
{
    const CreateReplicationSlotCmd *create = (const CreateReplicationSlotCmd *) command;
    const StartReplicationCmd *start = (const StartReplicationCmd *) command;

    switch (command->type)
    {
        case T_CreateReplicationSlotCmd:
            check_logical_slot(create->kind, create->slotname);
            check_plugin(create->plugin);
            return create->temporary ? OTHER : CHANGES_SLOT;
        case T_DropReplicationSlotCmd:
            check_slot_name(((const DropReplicationSlotCmd *) command)->slotname);
            return CHANGES_SLOT;
        case T_AlterReplicationSlotCmd:
            check_slot_name(((const AlterReplicationSlotCmd *) command)->slotname);
            return CHANGES_SLOT;
        case T_StartReplicationCmd:
            check_logical_slot(start->kind, start->slotname);
            return STREAMS;
        case T_IdentifySystemCmd:
            return SHOWS_POSITION;
        case T_VariableShowStmt:
            return OTHER;
        default:
            refuse_physical();
            return OTHER;
    }
}

static int
put_message(char type, const char *bytes, size_t length)
{
    bool answers = type == ROW_DESCRIPTION || type == COMMAND_COMPLETE;

    if (answers && running == CHANGES_SLOT)
        await_stored();
    /* Some consumers start at the position that IDENTIFY_SYSTEM shows. */
    if (answers && running == SHOWS_POSITION)
        await_quorum(GetFlushRecPtr(NULL));
    if (answers || type == READY_FOR_QUERY)
        running = OTHER;
    return next_methods->putmessage(type, bytes, length);
}

static bool
is_logged_by(const ErrorData *error, const char *function)
{
    return error->elevel == LOG && error->funcname != NULL && strcmp(error->funcname, function) == 0;
}

static void
commands_emit_log(ErrorData *error)
{
    bool received = is_logged_by(error, "exec_replication_command");

    if (received)
        running = check(current_replication_command());
    if (received || is_logged_by(error, "ReplicationSlotAcquire") || is_logged_by(error, "ReplicationSlotRelease"))
        error->output_to_server = false;
    else if (next_emit_log)
        next_emit_log(error);
}

void
check_commands(void)
{
    SetConfigOption("log_replication_commands", "on", PGC_POSTMASTER, PGC_S_OVERRIDE);
    next_emit_log = emit_log_hook;
    emit_log_hook = commands_emit_log;
    next_methods = PqCommMethods;
    methods = *next_methods;
    methods.putmessage = put_message;
    PqCommMethods = &methods;
}

bool
is_streaming(void)
{
    return running == STREAMS;
}
