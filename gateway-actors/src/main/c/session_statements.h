/*
 * Part of spg99_session.c: reports the statements of SQL's PREPARE, and keeps those that are not valid at the moment.
 *
 * In PostgreSQL a prepared statement outlives its table: only its EXECUTE fails, until the table is there again. Such a
 * statement cannot be prepared on another backend. The Gateway then sends its text behind the comment DEFERRED, and the
 * library stores an empty statement with that name and text. The first use prepares the text, or fails with its error.
 */
#ifndef SESSION_STATEMENTS_H
#define SESSION_STATEMENTS_H

#include "session_changes.h"

#define DEFERRED "/*spg99.deferred*/"

/* The name of a deferred statement while it is being prepared. */
#define CANDIDATE "spg99:candidate"

/* A prepared statement keeps at most this many bytes of the other statements in its query. */
#define MAX_OTHER_TEXT 16384

/* Other characters would depend on client_encoding when the Gateway sends the text again. */
static bool
is_ascii(const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++)
        if ((unsigned char) text[i] > 127)
            return false;
    return true;
}

/* Returns the statement's own part of a query that may have several. */
static const char *
own_text(const PlannedStmt *planned, const char *query, size_t *length)
{
    size_t start = planned->stmt_location > 0 ? (size_t) planned->stmt_location : 0;
    size_t end = start + (planned->stmt_len > 0 ? (size_t) planned->stmt_len : strlen(query + start));

    /* PostgreSQL 18 leaves out the comments before a statement. Those of the first one may be a hint, or DEFERRED. */
    if (memchr(query, ';', start) == NULL)
        start = 0;
    *length = end - start;
    return query + start;
}

/* pg_prepared_statements has the whole query for each statement in it. This sends the statement's own part. */
static void
report_prepared(const PlannedStmt *planned, const char *query)
{
    const char *name = ((const PrepareStmt *) planned->utilityStmt)->name;
    size_t length;
    const char *text = own_text(planned, query, &length);
    char head[NAMEDATALEN + 2];

    if (length > MAX_CHANGE_TEXT || !is_ascii(text, length) || !is_ascii(name, strlen(name)))
    {
        send_change('U', "", "", 0);
        return;
    }
    snprintf(head, sizeof(head), "%02zu%s", strnlen(name, NAMEDATALEN - 1), name);
    send_change('P', head, text, length);
}

/* Null if there is none of this name, or if the protocol's Parse has made it. */
static PreparedStatement *
sql_statement(const char *name)
{
    PreparedStatement *statement = FetchPreparedStatement(name, false);

    return statement != NULL && statement->from_sql ? statement : NULL;
}

static Node *
parse_first(const char *text)
{
    List *statements = raw_parser(text, RAW_PARSE_DEFAULT);

    return statements == NULL ? NULL : ((RawStmt *) statements->elements[0].ptr_value)->stmt;
}

static void
prepare(PrepareStmt *statement, const char *text)
{
    ParseState *state = make_parsestate(NULL);

    state->p_sourcetext = text;
    PrepareQuery(state, statement, 0, 0);
}

/*
 * PostgreSQL copies the whole query for each PREPARE in it, so a script of some thousand would exceed the memory limit.
 * This prepares such a statement again from its own text. The first attempt has reported errors at the right position.
 */
static void
forget_other_text(const PlannedStmt *planned, const char *query)
{
    size_t length;
    const char *text = own_text(planned, query, &length);
    char *own;

    if (strnlen(query, length + MAX_OTHER_TEXT + 1) <= length + MAX_OTHER_TEXT || starts_with(query, DEFERRED))
        return;
    own = pnstrdup(text, length);
    DropPreparedStatement(((const PrepareStmt *) planned->utilityStmt)->name, true);
    prepare((PrepareStmt *) parse_first(own), own);
}

static void
prepare_deferred(const PrepareStmt *statement, const char *text)
{
    PrepareStmt empty = {T_PrepareStmt, statement->name, NULL, parse_first("SELECT")};

    prepare(&empty, text);
}

/* The name in EXECUTE, also inside EXPLAIN and CREATE TABLE AS; null for any other statement. */
static const char *
executed_name(const Node *node)
{
    switch (node == NULL ? 0 : node->type)
    {
        case T_ExecuteStmt:
            return ((const ExecuteStmt *) node)->name;
        case T_ExplainStmt:
            return executed_name(((const ExplainStmt *) node)->query);
        case T_CreateTableAsStmt:
            return executed_name(((const CreateTableAsStmt *) node)->query);
        case T_Query:
            return executed_name(((const Query *) node)->utilityStmt);
        default:
            return NULL;
    }
}

/* Prepares the deferred statement that this one executes, and returns whether there was one. An error leaves it. */
static bool
resolve_deferred(const Node *utility)
{
    const char *name = executed_name(utility);
    PreparedStatement *deferred = name == NULL ? NULL : sql_statement(name);
    PreparedStatement *candidate;
    CachedPlanSource *empty;
    const char *text;
    Node *parsed;

    if (deferred == NULL || !starts_with(deferred->plansource->query_string, DEFERRED))
        return false;
    empty = deferred->plansource;
    text = empty->query_string + strlen(DEFERRED);
    parsed = parse_first(text);
    if (parsed == NULL || parsed->type != T_PrepareStmt)
        return false;
    ((PrepareStmt *) parsed)->name = CANDIDATE;
    PushActiveSnapshot(GetTransactionSnapshot());
    prepare((PrepareStmt *) parsed, text);
    PopActiveSnapshot();
    candidate = FetchPreparedStatement(CANDIDATE, true);
    deferred->plansource = candidate->plansource;
    candidate->plansource = empty;
    DropPreparedStatement(CANDIDATE, true);
    return true;
}

/* A cached EXECUTE is not analyzed again, so its portal already has the columns of the empty statement. */
static void
resolve_deferred_late(const Node *utility)
{
    if (resolve_deferred(utility) && utility->type == T_ExecuteStmt && errstart_cold(ERROR, NULL))
    {
        errcode(ERRCODE_FEATURE_NOT_SUPPORTED);
        errmsg_internal("cached plan must not change result type");
        /* Drivers look for this routine, and then prepare their statement again. */
        errfinish(__FILE__, __LINE__, "RevalidateCachedQuery");
    }
}

#endif
