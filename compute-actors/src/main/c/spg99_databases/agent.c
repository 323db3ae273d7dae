/*
 * Sends a request to the agent and waits for its answer. RequestCodec.java describes the fields.
 *
 * The request is a file in the data directory, and a line in the log announces it. So the agent knows which database
 * asks without trusting anything in the request.
 */
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "databases.h"

#define REQUEST "spg99_request.%s"
#define ANSWER "spg99_answer.%s"

/* The library spg99_session shows the session's temporary login in this parameter. */
#define LOGIN_ID "spg99.login_id"

/* A request must fit into one message between nodes. */
#define MAX_REQUEST_BYTES 32768

/* A list usually takes a few milliseconds, and a copy a second. */
#define PAUSE_STEP_US 200
#define MOST_PAUSE_STEPS 25

/* The agent gives up after ten minutes, so this limit is reached only if the agent has failed. */
#define WAIT_SECONDS 660

#define MAY_COMPLETE "The platform may still complete the statement. Check before you repeat it."

typedef enum
{
    ANSWERED,
    NOT_SENT,
    NO_ANSWER,
    NOT_READ
} Outcome;

static const char *const failures[] = {[NOT_SENT] = "could not write a request to the platform",
                                       [NO_ANSWER] = "the platform did not answer in time",
                                       [NOT_READ] = "could not read the platform's answer"};

void
fail(int code, const char *message, const char *hint)
{
    if (errstart(ERROR, NULL))
    {
        errcode(code);
        errmsg_internal("%s", message);
        if (hint != NULL)
            errhint("%s", hint);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

static void
add_field(Fields *request, const char *field)
{
    size_t bytes = strlen(field) + 1;

    if (request->length + bytes > MAX_REQUEST_BYTES)
        fail(ERRCODE_PROGRAM_LIMIT_EXCEEDED,
             psprintf("a statement about another database can have at most %d kB", MAX_REQUEST_BYTES / 1024),
             "Connect to that database, and run the statement there.");
    memcpy(request->bytes + request->length, field, bytes);
    request->length += bytes;
}

Fields
new_request(const char *kind, const char *database)
{
    Fields request = {palloc(MAX_REQUEST_BYTES), 0};

    add_field(&request, kind);
    add_field(&request, database);
    return request;
}

void
add_option(Fields *request, const char *name, const char *value)
{
    add_field(request, name);
    add_field(request, value);
}

const char *
next_field(Fields *fields)
{
    const char *field = fields->bytes;
    const char *end = memchr(field, '\0', fields->length);

    if (end == NULL)
        return "";
    fields->length -= (size_t) (end + 1 - field);
    fields->bytes += end + 1 - field;
    return field;
}

static bool
send_request(Fields request, const char *path, const char *token)
{
    int file = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    bool written = file >= 0 && write(file, request.bytes, request.length) == (ssize_t) request.length;

    if (file >= 0)
        close(file);
    if (!written)
    {
        unlink(path);
        return false;
    }
    if (errstart(LOG_SERVER_ONLY, NULL))
    {
        errmsg_internal("spg99_databases: request %s", token);
        errfinish(__FILE__, __LINE__, __func__);
    }
    return true;
}

static time_t
seconds_now(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec;
}

/* Returns false if the statement is being cancelled, or if the time is up. */
static bool
await_file(const char *path)
{
    time_t end = seconds_now() + WAIT_SECONDS;

    for (int round = 1; access(path, F_OK) != 0; round += round < MOST_PAUSE_STEPS)
    {
        if (is_cancelled() || seconds_now() > end)
            return false;
        if (InterruptPending)
            ProcessInterrupts();
        usleep(PAUSE_STEP_US * round);
    }
    return true;
}

static void
give_up(bool changes)
{
    if (changes && errstart(WARNING, NULL))
    {
        errmsg_internal("the session has stopped waiting for the platform");
        errhint(MAY_COMPLETE);
        errfinish(__FILE__, __LINE__, __func__);
    }
    ProcessInterrupts();
    fail(ERRCODE_OPERATOR_INTERVENTION, failures[NO_ANSWER], NULL);
}

static bool
read_answer(const char *path, Fields *answer)
{
    struct stat status;
    bool complete = false;

    /* The memory comes first, because an error would leave the file open. */
    if (STAT_AT(AT_FDCWD, path, &status, 0) == 0)
    {
        int file;

        *answer = (Fields){palloc((size_t) status.st_size), (size_t) status.st_size};
        file = open(path, O_RDONLY);
        complete = file >= 0 && read(file, answer->bytes, answer->length) == status.st_size;
        if (file >= 0)
            close(file);
    }
    unlink(path);
    return complete;
}

/* PostgreSQL packs a SQLSTATE into six bits for each character. */
static int
error_code(const char *state)
{
    int code = 0;

    for (int i = 0; i < 5 && state[i] != '\0'; i++)
        code |= ((state[i] - '0') & 0x3F) << (6 * i);
    return code;
}

static void
raise_message(Fields *answer)
{
    int code = error_code(next_field(answer));
    const char *message = next_field(answer);
    const char *detail = next_field(answer);
    const char *hint = next_field(answer);

    if (message[0] != '\0' && errstart(code == 0 ? NOTICE : ERROR, NULL))
    {
        errcode(code);
        errmsg_internal("%s", message);
        if (detail[0] != '\0')
            errdetail_internal("%s", detail);
        if (hint[0] != '\0')
            errhint("%s", hint);
        errfinish(__FILE__, __LINE__, __func__);
    }
}

/* These options come last, so that they replace any of the same name in the statement. */
Fields
with_caller(Fields request)
{
    struct config_generic *login = find_option(LOGIN_ID, false, true, 0);

    add_option(&request, LOGIN_ID, login == NULL ? "" : ShowGUCOption(login, false));
    if (!is_tenant(GetUserId()))
    {
        add_option(&request, "spg99.role", GetUserNameFromId(GetUserId(), false));
        add_option(&request, "spg99.createdb", have_createdb_privilege() ? "true" : "false");
    }
    return request;
}

static Outcome
exchange(Fields request, Fields *answer)
{
    struct timespec now;
    const char *token;
    const char *request_path;
    const char *answer_path;
    bool answered;

    clock_gettime(CLOCK_MONOTONIC, &now);
    token = psprintf("%d.%lld%09ld", (int) getpid(), (long long) now.tv_sec, now.tv_nsec);
    request_path = psprintf(REQUEST, token);
    answer_path = psprintf(ANSWER, token);
    if (!send_request(request, request_path, token))
        return NOT_SENT;
    answered = await_file(answer_path);
    /* The agent stops repeating a request whose file is gone. */
    unlink(request_path);
    return !answered ? NO_ANSWER : read_answer(answer_path, answer) ? ANSWERED : NOT_READ;
}

Fields
ask_platform(Fields request)
{
    Fields answer = {NULL, 0};
    Outcome outcome = exchange(with_caller(request), &answer);

    if (outcome == NO_ANSWER)
        give_up(strncmp(request.bytes, "list", strlen("list")) != 0 && strcmp(request.bytes, "role") != 0);
    if (outcome != ANSWERED)
        fail(ERRCODE_IO_ERROR, failures[outcome], outcome == NOT_SENT ? "The node's disk may be full." : MAY_COMPLETE);
    raise_message(&answer);
    return answer;
}

void
make_ascii(char *text, size_t length)
{
    for (size_t i = 0; i < length; i++)
        if ((unsigned char) text[i] >= 0x80)
            text[i] = '?';
}

const char *
tell_platform(Fields request)
{
    Fields answer = {NULL, 0};
    Outcome outcome = exchange(request, &answer);
    Fields rest = answer;

    if (outcome != ANSWERED)
        return failures[outcome];
    make_ascii(answer.bytes, answer.length);
    if (error_code(next_field(&rest)) != 0)
        return next_field(&rest);
    raise_message(&answer);
    return NULL;
}
