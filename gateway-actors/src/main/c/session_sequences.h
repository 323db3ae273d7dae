/*
 * Part of spg99_session.c: moves the values of currval and lastval from one backend to another.
 *
 * After each transaction the library takes the new values out of PostgreSQL's table and reports them. Between
 * transactions no entry of that table is valid, so a client can never read the value of another one. Before a client's
 * first request the Gateway sends that client's values, as a query that holds only a comment beginning with ORDER. The
 * library puts them into PostgreSQL's table only when currval, lastval or setval is about to run.
 *
 * Both directions use one format, in hexadecimal: 8 digits for the OID of the sequence that lastval reads (zero for
 * none), then 8 digits of an OID and 16 of a value for each sequence, the least recently used first.
 */
#ifndef SESSION_SEQUENCES_H
#define SESSION_SEQUENCES_H

#include <inttypes.h>

#include "session_changes.h"
#include "spg99_tables.h"

#define ORDER "/*spg99.sequences "

#define OID_DIGITS 8
#define VALUE_DIGITS 16

/* A session keeps the values of so many sequences. The Gateway has the same limit. */
#define MAX_VALUES 1000

/* PostgreSQL's table is read after each transaction, so it is emptied when it has more entries than this. */
#define MAX_ENTRIES 256

typedef struct
{
    Oid sequence;
    bool unreported;
    int64_t value;
} Value;

/* The least recently used comes first. */
typedef struct
{
    int count;
    Value items[MAX_VALUES];
} Values;

/* The values of the client that has this backend, as of the end of its last transaction. */
static Values own;
static Oid own_last;

/*
 * For each sequence of which this backend has cached numbers (CACHE n), the last number that it gave out. nextval does
 * not mark an entry as valid when it takes a cached number, so only a comparison shows that it has run.
 */
static Values given_out;

/* Since the last report, PostgreSQL's state for lastval, or for currval, has been made that of this client. */
static bool lastval_restored;
static bool currval_restored;

static Value *
find_value(Values *values, Oid sequence)
{
    for (int i = values->count - 1; i >= 0; i--)
        if (values->items[i].sequence == sequence)
            return &values->items[i];
    return NULL;
}

static void
remove_value(Values *values, Value *value)
{
    if (value != NULL)
        memmove(value, value + 1, (size_t) (&values->items[--values->count] - value) * sizeof(Value));
}

static void
put_value(Values *values, Oid sequence, int64_t value)
{
    remove_value(values, find_value(values, sequence));
    if (values->count == MAX_VALUES)
        remove_value(values, &values->items[0]);
    values->items[values->count++] = (Value){sequence, true, value};
}

/* Takes a transaction that only moved sequence values out of pg_stat_database, where users look for their own. */
static void
uncount_transaction(bool committed)
{
    PgStat_StatDBEntry *pending = pgstat_prep_database_pending(MyDatabaseId);

    if (committed)
        pending->xact_commit--;
    else
        pending->xact_rollback--;
}

/* ---- PostgreSQL's table */

static void
empty_sequence_table(void)
{
    ResetSequenceCaches();
    given_out.count = 0;
}

/* Whether the entry has got its value since the last report. */
static bool
is_current(const SeqTableData *entry)
{
    const Value *before = entry->lxid == 0 ? NULL : find_value(&given_out, entry->relid);

    return entry->last_valid || (before != NULL && before->value != entry->last);
}

static Datum
take_cached_number(FunctionCallInfo call)
{
    return (Datum) nextval_internal((Oid) call->args[0].value, false);
}

/*
 * Calls a function of sequence.c in a way that writes nothing, whatever the client's rights are; its own call checks
 * them later. Returns false if the function has raised an error, which the caller must throw again or flush.
 */
static bool
call_unchecked(Datum (*function)(FunctionCallInfo), Oid argument, Datum *result)
{
    sigjmp_buf *const outer = PG_exception_stack;
    ErrorContextCallback *const error_context = error_context_stack;
    const bool read_only = XactReadOnly;
    union
    {
        FunctionCallInfoBaseData info;
        char space[sizeof(FunctionCallInfoBaseData) + sizeof(NullableDatum)];
    } call = {.space = {0}};
    volatile bool returned = false;
    sigjmp_buf here;
    Oid user;
    int security;

    GetUserIdAndSecContext(&user, &security);
    call.info.args[0].value = argument;
    if (sigsetjmp(here, 0) == 0)
    {
        PG_exception_stack = &here;
        SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, security | SECURITY_LOCAL_USERID_CHANGE);
        XactReadOnly = false;
        *result = function(&call.info);
        returned = true;
    }
    XactReadOnly = read_only;
    SetUserIdAndSecContext(user, security);
    PG_exception_stack = outer;
    error_context_stack = error_context;
    return returned;
}

/* Makes PostgreSQL create its table and an up-to-date entry. Returns null if the sequence has been dropped. */
static SeqTableData *
open_sequence(Oid sequence)
{
    Datum ignored;

    if (get_rel_relkind(sequence) != RELKIND_SEQUENCE)
        return NULL;
    LockRelationOid(sequence, RowExclusiveLock);
    if (get_rel_relkind(sequence) != RELKIND_SEQUENCE)
        return NULL;
    if (!call_unchecked(pg_sequence_last_value, sequence, &ignored))
        pg_re_throw();
    return hash_search(sequence_table(), &sequence, HASH_FIND, NULL);
}

/* ---- from the client's values to PostgreSQL */

/* Cached numbers follow the entry's value, so they are given up when that changes. */
static void
set_entry(SeqTableData *entry, int64_t value)
{
    if (entry->last != value)
        entry->last = entry->cached = value;
    entry->last_valid = true;
}

/* Only nextval chooses the sequence for lastval. With a cached number and an increment of zero it does nothing else. */
static void
choose_for_lastval(SeqTableData *entry)
{
    const SeqTableData before = *entry;
    Datum ignored;
    bool chosen;

    entry->cached = entry->last ^ 1;
    entry->increment = 0;
    chosen = call_unchecked(take_cached_number, entry->relid, &ignored);
    *entry = before;
    if (!chosen)
        pg_re_throw();
}

static bool
any_current(HTAB *table)
{
    HASH_SEQ_STATUS walk;
    SeqTableData *entry;
    bool any = false;

    hash_seq_init(&walk, table);
    while ((entry = hash_seq_search(&walk)) != NULL)
        any |= is_current(entry);
    return any;
}

/* Also runs before setval and currval, because after them a valid entry no longer proves that nextval has run. */
static void
restore_lastval(void)
{
    HTAB *table = lastval_restored ? NULL : sequence_table();

    if (!lastval_restored && (table == NULL || !any_current(table)))
    {
        const Value *last = find_value(&own, own_last);
        SeqTableData *entry = last == NULL ? NULL : open_sequence(own_last);

        if (entry == NULL)
            empty_sequence_table();
        else
        {
            choose_for_lastval(entry);
            set_entry(entry, last->value);
        }
    }
    lastval_restored = true;
}

static void
restore_currval(void)
{
    HASH_SEQ_STATUS walk;
    SeqTableData *entry;
    HTAB *table;

    if (currval_restored)
        return;
    restore_lastval();
    for (int i = own.count - 1; i >= 0 && sequence_table() == NULL; i--)
        open_sequence(own.items[i].sequence);
    table = sequence_table();
    for (int i = 0; table != NULL && i < own.count; i++)
    {
        bool found;

        entry = hash_search(table, &own.items[i].sequence, HASH_ENTER, &found);
        if (!found)
            *entry = (SeqTableData){.relid = own.items[i].sequence};
        if (!is_current(entry))
            set_entry(entry, own.items[i].value);
    }
    if (table != NULL)
    {
        hash_seq_init(&walk, table);
        while ((entry = hash_seq_search(&walk)) != NULL)
        {
            entry->last_valid = is_current(entry);
            /* Without cached numbers, the next nextval marks the entry as valid. */
            if (!entry->last_valid)
                entry->cached = entry->last;
        }
    }
    currval_restored = true;
}

/* ---- from PostgreSQL to the client's values */

/* Adds a multiple of its OID to each entry's value. Marks the entries as locked, so that lastval waits for nobody. */
static void
shift_entries(HTAB *table, int64_t factor)
{
    HASH_SEQ_STATUS walk;
    SeqTableData *entry;

    hash_seq_init(&walk, table);
    while ((entry = hash_seq_search(&walk)) != NULL)
    {
        entry->last = (int64_t) ((uint64_t) entry->last + (uint64_t) (factor * entry->relid));
        entry->lxid = factor < 0 ? 0 : MyProc->vxid.lxid;
    }
}

/*
 * Returns the sequence that lastval reads, or zero if lastval fails. PostgreSQL keeps it in a static variable, so this
 * calls lastval before and after it adds each sequence's OID to its value. lastval needs a transaction.
 */
static Oid
find_last_used(HTAB *table)
{
    const MemoryContext memory = CurrentMemoryContext;
    const uint32_t holdoff = InterruptHoldoffCount;
    Datum plain = 0;
    Datum shifted = 0;
    bool defined;

    InterruptHoldoffCount++;
    StartTransactionCommand();
    shift_entries(table, 0);
    defined = call_unchecked(lastval, 0, &plain);
    shift_entries(table, 1);
    defined = defined && call_unchecked(lastval, 0, &shifted);
    shift_entries(table, -1);
    if (defined)
        CommitTransactionCommand();
    else
    {
        CurrentMemoryContext = memory;
        FlushErrorState();
        AbortCurrentTransaction();
    }
    CurrentMemoryContext = memory;
    uncount_transaction(defined);
    InterruptHoldoffCount = holdoff;
    return defined ? (Oid) (shifted - plain) : 0;
}

/* Moves the current values from the table to the client's. Returns their number, and one of their sequences. */
static int
collect_values(HTAB *table, Oid *any)
{
    HASH_SEQ_STATUS walk;
    SeqTableData *entry;
    int count = 0;

    hash_seq_init(&walk, table);
    while ((entry = hash_seq_search(&walk)) != NULL)
    {
        if (is_current(entry))
        {
            const Value *known = find_value(&own, entry->relid);

            if (known == NULL || known->value != entry->last)
                put_value(&own, entry->relid, entry->last);
            remove_value(&given_out, find_value(&given_out, entry->relid));
            if (entry->last != entry->cached)
                put_value(&given_out, entry->relid, entry->last);
            *any = entry->relid;
            count++;
        }
        entry->last_valid = false;
        entry->lxid = 0;
    }
    return count;
}

static void
send_values(bool last_changed)
{
    static char text[OID_DIGITS + MAX_VALUES * (OID_DIGITS + VALUE_DIGITS) + 1];
    int length = sprintf(text, "%08" PRIx32, own_last);

    for (Value *item = own.items; item < &own.items[own.count]; item++)
    {
        if (item->unreported)
            length += sprintf(text + length, "%08" PRIx32 "%016" PRIx64, item->sequence, (uint64_t) item->value);
        item->unreported = false;
    }
    if (last_changed || length > OID_DIGITS)
        send_change('S', "", text, (size_t) length);
}

/* Runs outside a transaction, before ReadyForQuery. */
static void
report_sequences(void)
{
    HTAB *table = sequence_table();
    Oid last = 0;
    const int count = table == NULL ? 0 : collect_values(table, &last);

    if (count > 0)
    {
        const Oid before = own_last;
        const SeqTableData *entry;

        own_last = count == 1 && (!lastval_restored || last == before) ? last : find_last_used(table);
        entry = hash_search(table, &own_last, HASH_FIND, NULL);
        /* The value for lastval must be the last one that is forgotten. */
        if (entry != NULL && (own.items[own.count - 1].sequence != own_last))
            put_value(&own, own_last, entry->last);
        send_values(own_last != before);
    }
    if (table != NULL && hash_get_num_entries(table) > MAX_ENTRIES)
        empty_sequence_table();
    lastval_restored = currval_restored = false;
}

static void
report_sequences_discarded(void)
{
    own.count = given_out.count = 0;
    own_last = 0;
    send_change('X', "", "", 0);
}

/* ---- from the Gateway */

/* Advances over so many hexadecimal digits, and returns false if there are fewer. */
static bool
read_hex(const char **text, int digits, uint64_t *number)
{
    for (*number = 0; digits > 0; digits--)
    {
        const char c = **text;

        if ((c < '0' || c > '9') && (c < 'a' || c > 'f'))
            return false;
        *number = *number << 4 | (uint64_t) (c <= '9' ? c - '0' : c - 'a' + 10);
        (*text)++;
    }
    return true;
}

/* Returns whether the query is the Gateway's order. A client that imitates it changes only what it reads itself. */
static bool
take_sequence_order(const char *query)
{
    uint64_t sequence;
    uint64_t value;

    if (query == NULL || !starts_with(query, ORDER))
        return false;
    query += strlen(ORDER);
    own_last = read_hex(&query, OID_DIGITS, &sequence) ? (Oid) sequence : 0;
    own.count = 0;
    while (own.count < MAX_VALUES && read_hex(&query, OID_DIGITS, &sequence) && read_hex(&query, VALUE_DIGITS, &value))
        own.items[own.count++] = (Value){(Oid) sequence, false, (int64_t) value};
    return true;
}

#endif
