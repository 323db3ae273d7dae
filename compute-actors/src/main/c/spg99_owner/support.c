/* Small functions that several parts of the library use. owner.h describes them. */
#include <setjmp.h>
#include <stdio.h>
#include <unistd.h>

#include "owner.h"

bool
is_owner(void)
{
    return has_privs_of_role(GetUserId(), tenant_user());
}

bool
control_file_of(const char *extension, char path[MAXPGPATH])
{
    char share[MAXPGPATH];

    get_share_path(my_exec_path, share);
    return strchr(extension, '/') == NULL &&
           snprintf(path, MAXPGPATH, "%s/extension/%s.control", share, extension) < MAXPGPATH;
}

bool
is_available(const char *extension)
{
    char control[MAXPGPATH];

    return control_file_of(extension, control) && access(control, F_OK) == 0;
}

Identity
become_superuser(void)
{
    Identity before;

    GetUserIdAndSecContext(&before.user, &before.context);
    SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, before.context | SECURITY_LOCAL_USERID_CHANGE);
    return before;
}

void
resume(Identity identity)
{
    SetUserIdAndSecContext(identity.user, identity.context);
    CommandCounterIncrement();
}

Node *
writable_statement(Utility *utility)
{
    if (utility->read_only_tree)
    {
        utility->planned = copyObjectImpl(utility->planned);
        utility->read_only_tree = false;
    }
    return utility->planned->utilityStmt;
}

void
with_cleanup(Action action, void *argument, Action cleanup, void *state)
{
    sigjmp_buf *outer = PG_exception_stack;
    ErrorContextCallback *outer_context = error_context_stack;
    volatile bool failed = true;
    sigjmp_buf here;

    if (sigsetjmp(here, 0) == 0)
    {
        PG_exception_stack = &here;
        action(argument);
        failed = false;
    }
    PG_exception_stack = outer;
    error_context_stack = outer_context;
    cleanup(state);
    if (failed)
        pg_re_throw();
}
