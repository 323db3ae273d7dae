/*
 * Limits where a subscription connects to. Each connection of a statement or a worker goes through walrcv_connect,
 * which this file wraps.
 *
 * The agent decides, because it knows the operator's setting and the platform's ports. It also resolves the host names.
 * libpq gets the checked addresses as hostaddr, so it never resolves a name again. SourceService.java is the other side
 * and describes the messages.
 *
 * No message quotes the connection string, because any part of a malformed one may be a part of the password.
 */
#include <dlfcn.h>
#include <errno.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "owner.h"

/* A process works in its data directory, which is two levels below the node's run directory. */
#define AGENT_SOCKET "../../.sources"
#define ANSWER_BYTES 8192
#define ANSWER_SECONDS 30

/* Without these, libpq would offer the certificate or the Kerberos ticket of the operating system's user. */
#define NO_CREDENTIALS "sslcertmode=disable gssencmode=disable"

/* libpq's PQconninfoOption. The library is loaded only when it is needed, so its functions are looked up. */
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
    "options", "password", "require_auth", "ssl_max_protocol_version", "ssl_min_protocol_version", "sslcompression",
    "sslmode", "sslnegotiation", "sslsni", "target_session_attrs", "tcp_user_timeout", "user"};

static WalReceiverFunctionsType original;
static WalReceiverFunctionsType checked;

static bool
is_allowed(const Option *option)
{
    for (size_t i = 0; i < LENGTH(allowed_options); i++)
        if (strcmp(option->keyword, allowed_options[i]) == 0)
            return true;
    return strcmp(option->keyword, "sslrootcert") == 0 && strcmp(option->value, "system") == 0;
}

static char *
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

/* Returns the options other than the place, or NULL with a reason. */
static char *
split(const char *conninfo, Place *place, char **reason)
{
    Option *(*parse)(const char *, char **) = dlsym(RTLD_DEFAULT, "PQconninfoParse");
    void (*release)(Option *) = dlsym(RTLD_DEFAULT, "PQconninfoFree");
    Option *options = parse != NULL && release != NULL ? parse(conninfo, NULL) : NULL;
    char *others = "";

    if (options == NULL)
    {
        *reason = pstrdup("the connection string is malformed or has an unknown option");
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
        else if (is_allowed(option))
            others = with_option(others, option->keyword, option->value);
        else
        {
            *reason = psprintf("the connection option %s is not available; of the options that name a file, only "
                               "sslrootcert=system is",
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

    while (length < ANSWER_BYTES && !ProcDiePending && !QueryCancelPending)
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
ask_agent(Place *place, char **reason)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = AGENT_SOCKET};
    struct timeval limit = {.tv_sec = ANSWER_SECONDS};
    /* The zero bytes at its end make any missing field an empty one. */
    char *answer = memset(palloc(ANSWER_BYTES + 4), 0, ANSWER_BYTES + 4);
    int agent = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool answered = agent >= 0 && setsockopt(agent, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) == 0 &&
                    setsockopt(agent, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) == 0 &&
                    connect(agent, (struct sockaddr *) &address, sizeof(address)) == 0 &&
                    send_field(agent, place->host) && send_field(agent, place->hostaddr) &&
                    send_field(agent, place->port) && shutdown(agent, SHUT_WR) == 0 && receive_answer(agent, answer);

    if (agent >= 0)
        close(agent);
    place->host = next_field(answer);
    place->hostaddr = next_field(place->host);
    place->port = next_field(place->hostaddr);
    if (answered && answer[0] == '\0' && place->hostaddr[0] != '\0')
        return true;
    *reason = answered ? answer : pstrdup("the platform could not check the source's address; try again");
    return false;
}

/* Returns the connection string that libpq may use, or NULL with a reason. */
static char *
check(const char *conninfo, char **reason)
{
    Place place = {"", "", ""};
    char *result = split(conninfo, &place, reason);

    if (result == NULL || !ask_agent(&place, reason))
        return NULL;
    result = with_option(result, "host", place.host);
    result = with_option(result, "hostaddr", place.hostaddr);
    return psprintf("%s %s", with_option(result, "port", place.port), NO_CREDENTIALS);
}

static WalReceiverConn *
checked_connect(const char *conninfo, bool replication, bool logical, bool must_use_password, const char *name,
                char **reason)
{
    const char *allowed = check(conninfo, reason);

    if (allowed == NULL)
        return NULL;
    return original.walrcv_connect(allowed, replication, logical, must_use_password, name, reason);
}

/* CREATE and ALTER SUBSCRIPTION call this before they store a connection string. */
static void
checked_conninfo(const char *conninfo, bool must_use_password)
{
    char *reason;

    if (check(conninfo, &reason) == NULL && errstart(ERROR, NULL))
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
