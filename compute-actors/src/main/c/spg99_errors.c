/*
 * Tells the agent which statement an error belongs to, for the tenant's log.
 *
 * PostgreSQL's own log_min_error_statement writes a statement of any length, with its passwords. This library writes
 * the beginning of the statement without string constants and comments, so no secret in them leaves the server. The
 * line comes before PostgreSQL's own line of the error, and TenantLog.java joins the two:
 *
 *     spg99_statement <process id> <statement>
 *
 * Each message of the platform's own sessions gets such a line, which begins with the session's name in a comment.
 *
 * PostgreSQL's scanner is of no use here: the statement may be malformed, and an error handler must not raise an error.
 * The library is loaded by shared_preload_libraries.
 */
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "spg99_support.h"

PG_MODULE_MAGIC;

/* The line stays below PIPE_BUF, so the lines of several processes do not mix. */
#define STATEMENT_BYTES 1000

#define OMITTED "\xE2\x80\xA6" /* an ellipsis */

typedef struct
{
    char bytes[STATEMENT_BYTES];
    size_t length;
    bool full;
} Excerpt;

static emit_log_hook_type next_emit_log;

/* Each run of white space and control characters becomes one space, which keeps the statement on one line. */
static void
append(Excerpt *excerpt, const char *text, size_t length)
{
    for (size_t i = 0; i < length && !excerpt->full; i++)
    {
        unsigned char byte = (unsigned char) text[i];
        bool begins_character = (byte & 0xC0) != 0x80;

        if (byte <= ' ' && (excerpt->length == 0 || excerpt->bytes[excerpt->length - 1] == ' '))
            continue;
        /* A character of UTF-8 has up to four bytes. */
        if (excerpt->length + (begins_character ? 4 : 1) > STATEMENT_BYTES)
            excerpt->full = true;
        else
            excerpt->bytes[excerpt->length++] = byte <= ' ' ? ' ' : text[i];
    }
}

static bool
is_letter(char byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') || byte == '_' || (byte & 0x80) != 0;
}

static bool
is_digit(char byte)
{
    return byte >= '0' && byte <= '9';
}

/* Each of the next functions returns the end of the token that begins at "start", or NULL if its end is not certain. */

/* Whether a backslash escapes the quote behind it depends on the prefix and on a setting. */
static const char *
end_of_string(const char *start)
{
    const char *quote = strchr(start + 1, '\'');

    while (quote != NULL && quote[-1] != '\\' && quote[1] == '\'')
        quote = strchr(quote + 2, '\'');
    return quote == NULL || quote[-1] == '\\' ? NULL : quote + 1;
}

static const char *
end_of_dollar_string(const char *start, size_t tag_length)
{
    for (const char *at = strchr(start + tag_length, '$'); at != NULL; at = strchr(at + 1, '$'))
        if (strncmp(at, start, tag_length) == 0)
            return at + tag_length;
    return NULL;
}

static const char *
end_of_block_comment(const char *start)
{
    int depth = 0;

    for (const char *at = start; *at != '\0'; at++)
    {
        if (at[0] == '/' && at[1] == '*')
            depth++;
        else if (at[0] == '*' && at[1] == '/')
            depth--;
        else
            continue;
        at++;
        if (depth == 0)
            return at + 1;
    }
    return NULL;
}

/* A name that holds the start of a string has probably lost its closing quote. */
static const char *
end_of_quoted_name(const char *start)
{
    const char *end = strpbrk(start + 1, "\"'");

    return end != NULL && *end == '"' ? end + 1 : NULL;
}

static const char *
end_of_word(const char *start)
{
    while (is_letter(*start) || is_digit(*start) || *start == '$')
        start++;
    return start;
}

/* Returns the length of the $tag$ at "start", or 0 if there is none. */
static size_t
dollar_tag_length(const char *start)
{
    const char *at = start + 1;

    if (*start != '$' || is_digit(*at))
        return 0;
    while (is_letter(*at) || is_digit(*at))
        at++;
    return *at == '$' ? (size_t) (at + 1 - start) : 0;
}

/* Appends the token at "start", or what stands for it, and returns its end. */
static const char *
append_token(Excerpt *excerpt, const char *start)
{
    static const char string[] = "'" OMITTED "'";
    size_t tag_length = dollar_tag_length(start);
    const char *end;

    if (*start == '\'' || tag_length > 0)
    {
        append(excerpt, string, strlen(string));
        return tag_length > 0 ? end_of_dollar_string(start, tag_length) : end_of_string(start);
    }
    if (strncmp(start, "--", 2) == 0 || strncmp(start, "/*", 2) == 0)
    {
        append(excerpt, " ", 1);
        return *start == '-' ? start + strcspn(start, "\r\n") : end_of_block_comment(start);
    }
    end = *start == '"' ? end_of_quoted_name(start) : is_letter(*start) ? end_of_word(start) : start + 1;
    if (end != NULL)
        append(excerpt, start, (size_t) (end - start));
    return end;
}

/* The second word is MySQL's and Oracle's, which people try here too. */
static bool
announces_password(const char *token, size_t length)
{
    static const char *const words[] = {"password", "identified"};

    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        if (length == strlen(words[i]) && strncasecmp(token, words[i], length) == 0)
            return true;
    return false;
}

/* In a malformed statement a password may have no quotes, or a quote of its own that ends the string too early. */
static bool
may_precede_password(const char *token, const char *end)
{
    return announces_password(token, (size_t) (end - token)) || (*token == '\'' && (is_letter(*end) || is_digit(*end)));
}

/* Returns whether the excerpt reaches the end of the statement. */
static bool
make_excerpt(Excerpt *excerpt, const char *statement, bool malformed)
{
    const char *at = statement;

    while (*at != '\0')
    {
        const char *end = append_token(excerpt, at);

        if (end == NULL || excerpt->full || (malformed && may_precede_password(at, end)))
            return false;
        at = end;
    }
    return true;
}

static void
report_statement(ErrorData *error)
{
    /* PostgreSQL allows only 63 printable ASCII characters in the name. */
    char label[80] = "";

    if (is_platform_session())
        snprintf(label, sizeof(label), "/* %.63s */ ", application_name);
    if (error->elevel >= ERROR && error->output_to_server && !error->hide_stmt && debug_query_string != NULL)
    {
        Excerpt excerpt = {.length = 0};
        bool complete = make_excerpt(&excerpt, debug_query_string, error->sqlerrcode == ERRCODE_SYNTAX_ERROR);

        if (excerpt.length > 0 && excerpt.bytes[excerpt.length - 1] == ' ')
            excerpt.length--;
        dprintf(STDERR_FILENO, "spg99_statement %d %s%.*s%s\n", (int) getpid(), label, (int) excerpt.length,
                excerpt.bytes, complete ? "" : " " OMITTED);
    }
    else if (error->output_to_server && label[0] != '\0')
        dprintf(STDERR_FILENO, "spg99_statement %d %s" OMITTED "\n", (int) getpid(), label);
    if (next_emit_log)
        next_emit_log(error);
}

void
_PG_init(void)
{
    if (!process_shared_preload_libraries_in_progress)
        return;
    next_emit_log = emit_log_hook;
    emit_log_hook = report_statement;
}
