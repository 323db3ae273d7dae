#ifndef SPG99_QUICK_EXIT_H
#define SPG99_QUICK_EXIT_H

/* Call this in the postmaster, before another library registers a handler for fork. */
extern void install_quick_exit(void);

#endif
