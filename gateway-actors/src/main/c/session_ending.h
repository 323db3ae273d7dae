/*
 * Part of spg99_session.c: ends a backend together with the temporary login that it works for.
 *
 * The Gateway may be dead or frozen by then, and a function can catch a cancel request. So such a backend checks once a
 * second, and terminates itself if the login has expired, if its node has found the login revoked, or if the Gateway has
 * closed the connection. No setting takes part, so SQL cannot turn that off.
 *
 * The Gateway names a login as "ID MILLISECONDS_LEFT", and no login as an empty text. The first one is in the startup
 * packet's field spg99.login_end. A shared backend gets each later one in a query that holds only a comment with ORDER,
 * a token and the login. A client can send such a query too, and can read the earlier ones. So each token is valid once,
 * and only the Gateway sees it before that. The backend sends a ParameterStatus named spg99.login_end:
 *
 *   TOKEN   for the next order: at the login of a shared backend, and as the answer to each order
 *   ended   in place of the last error, because only the Gateway knows what to tell the client
 *
 * The parameter spg99.login_id shows the ID of the present login, so that logs can say whose statement has run.
 *
 * A backend touches the file LOGINS/ID at each check. The node renames it to LOGINS/ID.ended (EndedLogins.java).
 */
#ifndef SESSION_ENDING_H
#define SESSION_ENDING_H

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "session_sequences.h"
#include "session_triggers.h"

#define LOGIN_END "spg99.login_end"
#define LOGIN_ORDER "/*" LOGIN_END " "
#define LOGINS "spg99_logins"

#define CHECK_INTERVAL_MS 1000

static char *login_end_field;
static emit_log_hook_type next_ending_log_hook;

/* It is USER_TIMEOUT or more once the backend has had a login. */
static TimeoutId login_timer;

/* These five change only while the timer is off. */
static bool has_login;
static char login_id[21];
static int64_t login_expires_ms;
static char login_file[64];
static char ended_file[64];

static volatile sig_atomic_t login_ended;

/* What the next order must begin with. It is empty if the backend takes no orders. */
static char next_order[64];

static int64_t
monotonic_ms(void)
{
    struct timespec time;

    clock_gettime(CLOCK_MONOTONIC, &time);
    return (int64_t) time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* Read-through intercepts the usual calls, and its versions must not run in a signal handler. */
static void
announce_login(void)
{
    if (utimensat(AT_FDCWD, login_file, NULL, 0) == 0)
        return;
    syscall(SYS_mkdirat, (long) AT_FDCWD, LOGINS, (long) S_IRWXU);
    syscall(SYS_mknodat, (long) AT_FDCWD, login_file, (long) (S_IFREG | S_IRUSR | S_IWUSR), 0L);
}

/* Runs in a signal handler. With SIGTERM, a commit that waits for the quorum is held as after pg_terminate_backend. */
static void
check_login_end(void)
{
    struct pollfd gateway = {MyProcPort->sock, POLLRDHUP, 0};

    if (monotonic_ms() >= login_expires_ms || utimensat(AT_FDCWD, ended_file, NULL, 0) == 0)
        login_ended = true;
    if (login_ended || poll(&gateway, 1, 0) > 0)
        kill(MyProcPid, SIGTERM);
    else
        announce_login();
}

static void
take_login(const char *text)
{
    int64_t left_ms;

    has_login = sscanf(text, "%20[0-9a-f] %15" SCNd64, login_id, &left_ms) == 2;
    if (!has_login)
        return;
    login_expires_ms = monotonic_ms() + left_ms;
    sprintf(login_file, LOGINS "/%s", login_id);
    sprintf(ended_file, LOGINS "/%s.ended", login_id);
    if (login_timer < USER_TIMEOUT)
        login_timer = RegisterTimeout(USER_TIMEOUT, check_login_end);
}

static void
send_login_end(const char *value)
{
    char message[sizeof(LOGIN_END) + 32] = LOGIN_END;
    int length = sprintf(message + sizeof(LOGIN_END), "%s", value);

    PqCommMethods->putmessage('S', message, sizeof(LOGIN_END) + (size_t) length + 1);
}

static void
send_next_token(void)
{
    uint64_t token;
    char digits[24];

    if (!pg_strong_random(&token, sizeof(token)) && errstart(FATAL, NULL))
    {
        errmsg_internal("could not generate a random token");
        errfinish(__FILE__, __LINE__, __func__);
    }
    sprintf(digits, "%" PRIu64, token);
    sprintf(next_order, LOGIN_ORDER "%s ", digits);
    send_login_end(digits);
}

/* Runs before the first ReadyForQuery. A Gateway of 0.6.0 sends no such field. */
static void
take_first_login(void)
{
    const char *text = gateway_field(LOGIN_END);

    if (text == NULL)
        return;
    take_login(text);
    if (gateway_has_sent(KIND, "shared"))
        send_next_token();
}

/* Runs after each empty query. A backend that is about to end gives no answer, so it gets no other client. */
static void
take_login_order(const char *query)
{
    if (next_order[0] == '\0' || query == NULL || !starts_with(query, next_order))
        return;
    if (has_login)
        disable_timeout(login_timer, false);
    if (login_ended)
        return;
    take_login(query + strlen(next_order));
    uncount_transaction(true);
    send_next_token();
}

/* Runs before each ReadyForQuery. An error stops all timers, so a series of errors must not put off the check. */
static void
keep_checking_login(void)
{
    if (!has_login || get_timeout_active(login_timer))
        return;
    check_login_end();
    enable_timeout_every(login_timer, GetCurrentTimestamp() + CHECK_INTERVAL_MS * 1000L, CHECK_INTERVAL_MS);
}

/* PostgreSQL's own line in the log would name an administrator. */
static void
explain_login_end(ErrorData *error)
{
    if (login_ended && error->elevel == FATAL && error->sqlerrcode == ERRCODE_ADMIN_SHUTDOWN)
        error->message = psprintf("terminating connection because its login has ended");
    if (next_ending_log_hook)
        next_ending_log_hook(error);
}

static const char *
show_login_id(void)
{
    return has_login ? login_id : "";
}

static void
install_ending(void)
{
    static char *unused;

    DefineCustomStringVariable("spg99.login_id", "The temporary login that this backend works for.", NULL, &unused, "",
                               PGC_INTERNAL, GUC_NO_SHOW_ALL, NULL, NULL, show_login_id);
    DefineCustomStringVariable(LOGIN_END, "The temporary login that the Gateway has opened a backend for.", NULL,
                               &login_end_field, "", PGC_BACKEND, GUC_NO_SHOW_ALL, NULL, NULL, NULL);
    next_ending_log_hook = emit_log_hook;
    emit_log_hook = explain_login_end;
}

#endif
