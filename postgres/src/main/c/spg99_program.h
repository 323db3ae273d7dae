/* Every program of SPG99 includes this once. It is linked with --wrap=__libc_start_main. */
#ifdef __GLIBC__
/* glibc 2.34 has a new version of this function. With the first version, a program runs wherever PostgreSQL does. */
USE_FIRST_VERSION(start_main, __libc_start_main);
typedef int main_function(int, char **, char **);
int start_main(main_function *, int, char **, void (*)(void), void (*)(void), void (*)(void), void *);
int __wrap___libc_start_main(main_function *, int, char **, void (*)(void), void (*)(void), void (*)(void), void *);

int __wrap___libc_start_main(main_function *program, int argc, char **argv, void (*init)(void), void (*fini)(void),
                             void (*linker_fini)(void), void *stack_end)
{
    return start_main(program, argc, argv, init, fini, linker_fini, stack_end);
}
#endif
