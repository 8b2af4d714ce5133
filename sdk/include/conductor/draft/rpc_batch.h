/* DRAFT, not part of the frozen ABI: JSON-RPC batches. A host may lack this service or change its id. The
 * plugin must then send single requests, as Host::call_each of the C++ layer does. */
#ifndef CONDUCTOR_DRAFT_RPC_BATCH_H
#define CONDUCTOR_DRAFT_RPC_BATCH_H
#include "../services.h"
#ifdef __cplusplus
extern "C" {
#endif

#define CONDUCTOR_RPC_BATCH "conductor.draft.rpc-batch/0"
/* Maximum number of calls in a batch: the smallest default limit of the known nodes. */
enum { CONDUCTOR_RPC_BATCH_MOST = 100 };

typedef struct conductor_ask {
    conductor_text method, params; /* params: a JSON array; empty: none */
} conductor_ask;                   /* frozen */

typedef struct conductor_answers {
    void* self;
    /* OK: the text of "result". REMOTE_ERROR: the node's error object. Once for each call that was answered, in
     * the order of the answers, on the thread that asked, before json() returns. */
    void (*take)(void* self, uint32_t index, conductor_status, conductor_text);
} conductor_answers; /* frozen */

typedef struct conductor_rpc_batch {
    uint32_t size, reserved;
    /* OK means that the node returned a batch, which may be incomplete. Errors are those of conductor_rpc.json
     * and are written to `error`; REMOTE_ERROR means that the node rejected the batch. If `count` is 0 or above
     * CONDUCTOR_RPC_BATCH_MOST, nothing is sent and the result is REFUSED. */
    conductor_status (*json)(const conductor_host*, const conductor_call*, conductor_text endpoint,
                             const conductor_ask*, uint32_t count, conductor_answers, conductor_sink error);
} conductor_rpc_batch;
#ifdef __cplusplus
}
#endif
#endif
