/* The fixed part of the program that facts.awk writes. It follows either spg99_postgres.h or PostgreSQL's headers. */
#include <stdio.h>

/* PostgreSQL's headers redirect printf to a function of the server. */
#undef printf

#define FACT(label, value) printf("%s\t%lld\n", label, (long long) (value))
#define SAME_TYPE(type, subject) __builtin_types_compatible_p(type, __typeof__(subject))

PG_MODULE_MAGIC;
PG_FUNCTION_INFO_V1(example);

static void
print_module_facts(void)
{
    const unsigned char *magic = (const unsigned char *) Pg_magic_func();

    printf("bytes of the magic block\t");
    for (size_t i = 0; i < sizeof(Pg_magic_struct); i++)
        printf("%02x", magic[i]);
    printf("\n");
    FACT("api_version of an SQL function", pg_finfo_example()->api_version);
    FACT("an SQL function has the declared type", SAME_TYPE(Datum(FunctionCallInfo), example));
}
