/* The layout and the values of conductor.node-traits/1, which never change. A member may only be appended. */
#include <conductor/node_traits.h>

_Static_assert(offsetof(conductor_node_traits, size) == 0 && offsetof(conductor_node_traits, read) == 8,
               "the layout");
_Static_assert(_Generic((conductor_node_traits){0}.read,
                   conductor_status (*)(void*, const conductor_call*, uint32_t*, conductor_sink): 1,
                   default: 0),
               "the type of read");
_Static_assert(CONDUCTOR_REFUSED_COMMIT_HARMS == 1 && CONDUCTOR_POLLING_DISTURBS == 2 &&
                   CONDUCTOR_OVERRIDE_MAKES_NO_BLOCK == 4 && CONDUCTOR_NODE_UNRECOGNISED == 8,
               "the bits");
