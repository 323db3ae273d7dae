/*
 * Part of spg99_session.c: the messages that tell the Gateway of one change each.
 *
 * A session can hold thousands of prepared statements, channels and sequence values, so the report does not list them.
 * Each change is a ParameterStatus named spg99.change, whose value begins with a letter:
 *
 *   P04itemPREPARE item AS ...   PREPARE: two digits for the length of the name, the name, the statement's own text
 *   U                            PREPARE of a text that cannot be carried
 *   Ditem                        DEALLOCATE; without a name, of all statements
 *   Lnews                        a committed LISTEN
 *   Nnews                        a committed UNLISTEN; without a name, of all channels
 *   S<sequence><values>          new sequence values, in the format that session_sequences.h describes
 *   X                            DISCARD SEQUENCES
 */
#ifndef SESSION_CHANGES_H
#define SESSION_CHANGES_H

#include <stdio.h>
#include <string.h>

#include "spg99_postgres.h"

#define CHANGE "spg99.change"

/* The longest text in a change, in bytes. */
#define MAX_CHANGE_TEXT (1 << 20)

/* Allocates nothing, because it also runs during a commit, where no error may be raised. */
static void
send_change(char kind, const char *name, const char *text, size_t text_length)
{
    static char message[sizeof(CHANGE) + 2 * NAMEDATALEN + MAX_CHANGE_TEXT];
    size_t length = sizeof(CHANGE);

    memcpy(message, CHANGE, length);
    length += (size_t) sprintf(message + length, "%c%.*s", kind, NAMEDATALEN + 2, name);
    memcpy(message + length, text, text_length);
    length += text_length;
    message[length++] = '\0';
    PqCommMethods->putmessage('S', message, length);
}

static bool
starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

#endif
