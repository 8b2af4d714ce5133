/* An optional second table of a sequencer driver: what its node needs from the conductor. The host asks the
 * instance's extension() for it. A host that does not know the table never asks, so the driver still loads
 * there. docs/design/plugin-contract.md#node-traits says what the host does about each trait. */
#ifndef CONDUCTOR_NODE_TRAITS_H
#define CONDUCTOR_NODE_TRAITS_H
#include "plugin.h"
#ifdef __cplusplus
extern "C" {
#endif

#define CONDUCTOR_NODE_TRAITS "conductor.node-traits/1"
enum { /* the host ignores a bit that it does not know */
       /* After a refused commit the node publishes the block all the same, or keeps offering it. */
       CONDUCTOR_REFUSED_COMMIT_HARMS = 1,
       /* A call of `active` can delay the node's work. */
       CONDUCTOR_POLLING_DISTURBS = 2,
       /* The node still needs a commit for each block after `override_conductor`. */
       CONDUCTOR_OVERRIDE_MAKES_NO_BLOCK = 4,
       /* The node responds, but the driver does not recognise it. The name and the other bits are a guess. */
       CONDUCTOR_NODE_UNRECOGNISED = 8
};

typedef struct conductor_node_traits {
    uint32_t size, reserved;
    /* Sets `traits` to the bits above, and writes the name of the node's program, such as "op-node", in at most
     * 64 bytes. The host calls it every few seconds, because an operator may replace the node. After an error
     * the last result stays; after UNSUPPORTED the host does not call again. It is one of the queries of
     * CONDUCTOR_CONCURRENT_QUERIES. */
    conductor_status (*read)(void* self, const conductor_call*, uint32_t* traits, conductor_sink name);
} conductor_node_traits;
#ifdef __cplusplus
}
#endif
#endif
