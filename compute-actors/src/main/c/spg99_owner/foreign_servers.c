/*
 * Passes each connection of dblink and postgres_fdw through the check of sources.c.
 *
 * PostgreSQL loads its libraries into the global scope, and this one before any that needs libpq. So the dynamic linker
 * binds their calls to the functions of this file. libpq sends a cancel request to the address that the connection
 * itself has used, so that needs no check of its own.
 *
 * A refusal is a NULL connection, as libpq returns when it lacks memory. The caller then releases what it has reserved,
 * and raises its usual error with the text of PQerrorMessage.
 */
#include <stdio.h>

#include "owner.h"

typedef struct pg_conn PGconn;

/* Why the latest connection was refused. It is empty if it was not. */
static char refusal[512];

static PGconn *
refused(const char *reason)
{
    snprintf(refusal, sizeof(refusal), "%s", reason);
    return NULL;
}

PGDLLEXPORT PGconn *
PQconnectStart(const char *conninfo)
{
    PGconn *(*start)(const char *) = libpq_function("PQconnectStart");
    char *reason;
    const char *allowed = check_source(FOR_FOREIGN_SERVER, conninfo, &reason);

    refusal[0] = '\0';
    return allowed == NULL ? refused(reason) : start(allowed);
}

static bool
is_connection_string(const char *value)
{
    return strchr(value, '=') != NULL || begins_with(value, "postgres://") || begins_with(value, "postgresql://");
}

/* libpq gets one string, in which it never expands dbname. So it uses exactly the options that were checked. */
PGDLLEXPORT PGconn *
PQconnectStartParams(const char *const *keywords, const char *const *values, int expand_dbname)
{
    PGconn *(*start)(const char *const *, const char *const *, int) = libpq_function("PQconnectStartParams");
    const char *conninfo = "";

    if (is_subscription_connecting())
        return start(keywords, values, expand_dbname);
    for (int i = 0; conninfo != NULL && keywords[i] != NULL; i++)
    {
        bool is_dbname = strcmp(keywords[i], "dbname") == 0;

        if (values[i] == NULL || values[i][0] == '\0')
            continue;
        if (is_dbname && expand_dbname && is_connection_string(values[i]))
            conninfo = with_options_of(conninfo, values[i]);
        else
            conninfo = with_option(conninfo, keywords[i], values[i]);
        /* libpq expands only the first dbname. */
        expand_dbname = expand_dbname && !is_dbname;
    }
    return conninfo == NULL ? refused(MALFORMED_CONNINFO) : PQconnectStart(conninfo);
}

PGDLLEXPORT char *
PQerrorMessage(const PGconn *connection)
{
    char *(*message)(const PGconn *) = libpq_function("PQerrorMessage");

    if (connection != NULL || refusal[0] == '\0')
        return message(connection);
    /* A cancel request or a timeout ends the wait for the agent, and is then the error to report. */
    if (InterruptPending)
        ProcessInterrupts();
    return refusal;
}
