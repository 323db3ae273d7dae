/* Part of spg99_session.c: the text of a report, and its entries of a kind, a name and a value. */
#ifndef SESSION_TEXT_H
#define SESSION_TEXT_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct
{
    char *bytes;
    size_t length;
    size_t size;
    bool broken; /* no memory */
} Text;

static void
add_bytes(Text *text, const char *bytes, size_t length)
{
    if (text->length + length > text->size)
    {
        size_t size = (text->length + length) * 2 + 256;
        char *larger = realloc(text->bytes, size);

        if (larger == NULL)
        {
            text->broken = true;
            return;
        }
        text->bytes = larger;
        text->size = size;
    }
    if (length > 0)
        memcpy(text->bytes + text->length, bytes, length);
    text->length += length;
}

static void
add_entry(Text *text, char kind, const char *name, const char *value)
{
    char head[64];
    size_t name_length = strlen(name);
    size_t value_length = value == NULL ? 0 : strlen(value);
    int length = snprintf(head, sizeof(head), "%c%zu,%zu:", kind, name_length, value_length);

    add_bytes(text, head, (size_t) length);
    add_bytes(text, name, name_length);
    if (value != NULL)
        add_bytes(text, value, value_length);
}

/* No report has these parameters, because they cannot be set for a session. */
static bool
belongs_to_transaction(const char *name)
{
    return strcmp(name, "transaction_isolation") == 0 || strcmp(name, "transaction_read_only") == 0 ||
           strcmp(name, "transaction_deferrable") == 0;
}

#endif
