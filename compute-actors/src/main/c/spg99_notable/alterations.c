/*
 * Notes the commands of ALTER TABLE that can lose data: a change of a column's type, and SET UNLOGGED, after which
 * the table's rows reach no snapshot. The object access hook does not tell these from harmless commands.
 */
#include "notable.h"

/* A column's type, or 0 if there is no such column. */
typedef struct
{
    Oid type;
    int32_t modifier;
} ColumnType;

struct Alteration
{
    Oid table;
    ColumnType before[]; /* for each command */
};

static const AlterTableCmd *
command_at(const AlterTableStmt *statement, int index)
{
    return statement->cmds->elements[index].ptr_value;
}

static ColumnType
type_of(Oid table, const char *name)
{
    ColumnType found = {0, -1};
    int16_t column = get_attnum(table, name);
    Oid collation;

    if (column > 0)
        get_atttypetypmodcoll(table, column, &found.type, &found.modifier, &collation);
    return found;
}

static bool
is_integer(Oid type)
{
    return type == INT2OID || type == INT4OID || type == INT8OID;
}

/* Whether the cast keeps each value or fails. Any cast that is not known here may round or cut values. */
static bool
keeps_values(ColumnType from, ColumnType to)
{
    if (to.type == TEXTOID || to.type == VARCHAROID)
        return true;
    if (is_integer(from.type))
        return is_integer(to.type) || (to.type == NUMERICOID && to.modifier < 0);
    return to.type == from.type && (to.modifier < 0 || to.modifier == from.modifier);
}

static bool
is_unlogged(Oid table)
{
    return get_rel_relkind(table) != '\0' && get_rel_persistence(table) == RELPERSISTENCE_UNLOGGED;
}

Alteration *
alterations_begin(const AlterTableStmt *statement)
{
    int count = length_of(statement->cmds);
    Alteration *alteration = NULL;

    for (int i = 0; i < count; i++)
    {
        const AlterTableCmd *command = command_at(statement, i);

        if (command->subtype != AT_AlterColumnType && command->subtype != AT_SetUnLogged)
            continue;
        if (alteration == NULL)
        {
            alteration = palloc(sizeof(Alteration) + count * sizeof(ColumnType));
            /* The statement takes the lock, after it has checked that the user may. */
            alteration->table = RangeVarGetRelidExtended(statement->relation, NoLock, RVR_MISSING_OK, NULL, NULL);
        }
        if (command->subtype == AT_AlterColumnType)
            alteration->before[i] = type_of(alteration->table, command->name);
    }
    return alteration;
}

void
alterations_end(const AlterTableStmt *statement, const Alteration *alteration)
{
    for (int i = 0; i < length_of(statement->cmds); i++)
    {
        const AlterTableCmd *command = command_at(statement, i);

        /* The library spg99_owner may have kept the table logged. */
        if (command->subtype == AT_SetUnLogged && is_unlogged(alteration->table))
            objects_note_altered(alteration->table, 0);
        else if (command->subtype == AT_AlterColumnType && alteration->before[i].type != 0)
        {
            bool has_using = ((const ColumnDef *) command->def)->raw_default != NULL;
            int16_t column = get_attnum(alteration->table, command->name);

            if (column > 0 &&
                (has_using || !keeps_values(alteration->before[i], type_of(alteration->table, command->name))))
                objects_note_altered(alteration->table, column);
        }
    }
}
