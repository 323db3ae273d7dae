/*
 * Limits where a server connects to. Each connection of a subscription's statement or worker goes through
 * walrcv_connect, which this file wraps. foreign_servers.c brings the connections of dblink and postgres_fdw here.
 *
 * The agent decides, because it knows the operator's settings and the platform's ports. It also resolves the host names.
 * libpq gets the checked addresses as hostaddr, so it never resolves a name again. SourceService.java is the other side
 * and describes the messages.
 *
 * No message quotes the connection string, because any part of a malformed one may be a part of the password.
 */
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "owner.h"

/* A process works in its data directory, which is two levels below the node's run directory. */
#define AGENT_SOCKET "../../.sources"
/* ServerConfiguration.java writes this file if the database's setting outgoing_connections is off. */
#define ISOLATED "spg99_isolated"
#define ANSWER_BYTES 8192
#define ANSWER_SECONDS 30

/* Without these, libpq would offer the certificate or the Kerberos ticket of the operating system's user. */
#define NO_CREDENTIALS "sslcertmode=disable gssencmode=disable"

/* libpq's PQconninfoOption. */
typedef struct
{
    char *keyword;
    char *skipped_1[2];
    char *value;
    char *skipped_2[2];
    int skipped_3;
} Option;

/* The three options that say where to connect. Each is a list with commas. */
typedef struct
{
    const char *host;
    const char *hostaddr;
    const char *port;
} Place;

/* The other options name files of the server, or would use the server's own credentials. */
static const char *const allowed_options[] = {
    "application_name", "channel_binding", "client_encoding", "connect_timeout", "dbname", "fallback_application_name",
    "gssencmode", "keepalives", "keepalives_count", "keepalives_idle", "keepalives_interval", "load_balance_hosts",
    "max_protocol_version", "min_protocol_version", "options", "password", "require_auth", "ssl_max_protocol_version",
    "ssl_min_protocol_version", "sslcompression", "sslmode", "sslnegotiation", "sslsni", "target_session_attrs",
    "tcp_user_timeout", "user"};

/* The arguments and the result of walrcv_connect. */
typedef struct
{
    const char *conninfo;
    bool replication;
    bool logical;
    bool must_use_password;
    const char *name;
    char **reason;
    WalReceiverConn *connection;
} Attempt;

static WalReceiverFunctionsType original;
static WalReceiverFunctionsType checked;
static bool subscription_connects;

/*** The check ***/

void *
libpq_function(const char *name)
{
    static void *libpq;

    if (libpq == NULL)
        libpq = dlopen("libpq.so.5", RTLD_LAZY | RTLD_NOLOAD);
    if (libpq == NULL && errstart(ERROR, NULL))
    {
        errcode(ERRCODE_FEATURE_NOT_SUPPORTED);
        errmsg_internal("this build of PostgreSQL cannot connect to other servers, because it does not use libpq.so.5");
        errfinish(__FILE__, __LINE__, __func__);
    }
    return dlsym(libpq, name);
}

/* Returns NULL if the string is malformed. */
static Option *
parse(const char *conninfo)
{
    Option *(*function)(const char *, char **) = libpq_function("PQconninfoParse");

    return function(conninfo, NULL);
}

static void
release(Option *options)
{
    void (*function)(Option *) = libpq_function("PQconninfoFree");

    function(options);
}

static bool
is_allowed(const char *purpose, const Option *option)
{
    if (strcmp(purpose, FOR_FOREIGN_SERVER) == 0)
    {
        /* NO_CREDENTIALS overrides these two, which must not drop a requirement in silence. */
        if (strcmp(option->keyword, "gssencmode") == 0 || strcmp(option->keyword, "sslcertmode") == 0)
            return strcmp(option->value, "require") != 0;
        if (strcmp(option->keyword, "replication") == 0)
            return true;
    }
    for (size_t i = 0; i < LENGTH(allowed_options); i++)
        if (strcmp(option->keyword, allowed_options[i]) == 0)
            return true;
    return strcmp(option->keyword, "sslrootcert") == 0 && strcmp(option->value, "system") == 0;
}

char *
with_option(const char *conninfo, const char *keyword, const char *value)
{
    char *escaped = palloc(2 * strlen(value) + 1);
    char *end = escaped;

    for (; *value != '\0'; value++)
    {
        if (*value == '\'' || *value == '\\')
            *end++ = '\\';
        *end++ = *value;
    }
    *end = '\0';
    return psprintf("%s %s='%s'", conninfo, keyword, escaped);
}

const char *
with_options_of(const char *conninfo, const char *more)
{
    Option *options = parse(more);

    if (options == NULL)
        return NULL;
    for (const Option *option = options; option->keyword != NULL; option++)
        if (option->value != NULL)
            conninfo = with_option(conninfo, option->keyword, option->value);
    release(options);
    return conninfo;
}

/* Returns the options other than the place, or NULL with a reason. */
static char *
split(const char *purpose, const char *conninfo, Place *place, char **reason)
{
    Option *options = parse(conninfo);
    char *others = "";

    if (options == NULL)
    {
        *reason = pstrdup(MALFORMED_CONNINFO);
        return NULL;
    }
    for (const Option *option = options; others != NULL && option->keyword != NULL; option++)
    {
        if (option->value == NULL)
            continue;
        if (strcmp(option->keyword, "host") == 0)
            place->host = pstrdup(option->value);
        else if (strcmp(option->keyword, "hostaddr") == 0)
            place->hostaddr = pstrdup(option->value);
        else if (strcmp(option->keyword, "port") == 0)
            place->port = pstrdup(option->value);
        else if (is_allowed(purpose, option))
            others = with_option(others, option->keyword, option->value);
        else
        {
            *reason = psprintf("the connection option %s is not available, because a connection may not use the "
                               "server's files or credentials; leave it out, log in with a password, and verify "
                               "certificates with sslrootcert=system",
                               option->keyword);
            others = NULL;
        }
    }
    release(options);
    return others;
}

static bool
send_field(int agent, const char *field)
{
    size_t length = strlen(field) + 1;

    return send(agent, field, length, MSG_NOSIGNAL) == (ssize_t) length;
}

/* The buffer must be full of zero bytes. Returns false unless the whole answer has arrived. */
static bool
receive_answer(int agent, char *answer)
{
    size_t length = 0;

    while (length < ANSWER_BYTES && !is_cancelled())
    {
        ssize_t count = read(agent, answer + length, ANSWER_BYTES - length);

        if (count == 0)
            return length > 0 && answer[length - 1] == '\0';
        if (count < 0 && errno != EINTR)
            return false;
        length += count > 0 ? (size_t) count : 0;
    }
    return false;
}

static const char *
next_field(const char *field)
{
    return field + strlen(field) + 1;
}

/* Replaces the place by the agent's, which has an address for each host. Returns false with a reason if it refuses. */
static bool
ask_agent(const char *purpose, Place *place, char **reason)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = AGENT_SOCKET};
    struct timeval limit = {.tv_sec = ANSWER_SECONDS};
    /* The zero bytes at its end make any missing field an empty one. */
    char *answer = memset(palloc(ANSWER_BYTES + 4), 0, ANSWER_BYTES + 4);
    int agent = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool answered = agent >= 0 && setsockopt(agent, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) == 0 &&
                    setsockopt(agent, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) == 0 &&
                    connect(agent, (struct sockaddr *) &address, sizeof(address)) == 0 && send_field(agent, purpose) &&
                    send_field(agent, place->host) && send_field(agent, place->hostaddr) &&
                    send_field(agent, place->port) && shutdown(agent, SHUT_WR) == 0 && receive_answer(agent, answer);

    if (agent >= 0)
        close(agent);
    place->host = next_field(answer);
    place->hostaddr = next_field(place->host);
    place->port = next_field(place->hostaddr);
    if (answered && answer[0] == '\0' && place->hostaddr[0] != '\0')
        return true;
    *reason = answered ? answer : pstrdup("the platform could not check the address; try again");
    return false;
}

bool
is_isolated(void)
{
    return access(ISOLATED, F_OK) == 0 || errno != ENOENT;
}

char *
check_source(const char *purpose, const char *conninfo, char **reason)
{
    Place place = {"", "", ""};
    char *result;

    if (getenv(NO_AGENT) != NULL)
    {
        *reason = pstrdup("a script that prepares a branch cannot connect to other servers; do that in the branch");
        return NULL;
    }
    if (is_isolated())
    {
        *reason = pstrdup("this database cannot connect to other servers, because its setting outgoing_connections is "
                          "off, as in every new branch; 'spg99 db set TENANT/DB --outgoing-connections on' allows it");
        return NULL;
    }
    result = split(purpose, conninfo, &place, reason);
    if (result == NULL || !ask_agent(purpose, &place, reason))
        return NULL;
    result = with_option(result, "host", place.host);
    result = with_option(result, "hostaddr", place.hostaddr);
    return psprintf("%s %s", with_option(result, "port", place.port), NO_CREDENTIALS);
}

/*** Subscriptions ***/

bool
is_subscription_connecting(void)
{
    return subscription_connects;
}

static void
begin_attempt(void *argument)
{
    Attempt *attempt = argument;

    subscription_connects = true;
    attempt->connection = original.walrcv_connect(attempt->conninfo, attempt->replication, attempt->logical,
                                                  attempt->must_use_password, attempt->name, attempt->reason);
}

static void
end_attempt(void *unused)
{
    (void) unused;
    subscription_connects = false;
}

/*
 * No address or name can tell this, because a proxy may stand before the Gateway, and a recovered platform has the
 * names of its original. Two servers do not start in the same microsecond.
 */
static bool
is_this_server(WalReceiverConn *connection)
{
    const char *query = psprintf("SELECT WHERE pg_catalog.pg_postmaster_start_time() OPERATOR(pg_catalog.=) '%s'",
                                 timestamptz_to_str(PgStartTime));
    Tuplestorestate *rows = original.walrcv_exec(connection, query, 0, NULL)->tuplestore;
    bool found = rows != NULL && tuplestore_tuple_count(rows) > 0;

    if (rows != NULL)
        tuplestore_end(rows);
    return found;
}

static WalReceiverConn *
checked_connect(const char *conninfo, bool replication, bool logical, bool must_use_password, const char *name,
                char **reason)
{
    const char *allowed = check_source(FOR_SUBSCRIPTION, conninfo, reason);
    Attempt attempt = {allowed, replication, logical, must_use_password, name, reason, NULL};

    if (allowed != NULL)
        with_cleanup(begin_attempt, &attempt, end_attempt, NULL);
    if (attempt.connection != NULL && logical && is_this_server(attempt.connection))
    {
        original.walrcv_disconnect(attempt.connection);
        *reason = pstrdup("a database cannot follow itself; name another database in the connection string");
        return NULL;
    }
    return attempt.connection;
}

/* CREATE and ALTER SUBSCRIPTION call this before they store a connection string. */
static void
checked_conninfo(const char *conninfo, bool must_use_password)
{
    char *reason;

    if (check_source(FOR_SUBSCRIPTION, conninfo, &reason) == NULL && errstart(ERROR, NULL))
    {
        errcode(ERRCODE_INSUFFICIENT_PRIVILEGE);
        errmsg_internal("a subscription cannot use this source: %s", reason);
        errfinish(__FILE__, __LINE__, __func__);
    }
    original.walrcv_check_conninfo(conninfo, must_use_password);
}

void
check_sources(void)
{
    if (WalReceiverFunctions == NULL || WalReceiverFunctions == &checked)
        return;
    original = checked = *WalReceiverFunctions;
    checked.walrcv_connect = checked_connect;
    checked.walrcv_check_conninfo = checked_conninfo;
    WalReceiverFunctions = &checked;
}
