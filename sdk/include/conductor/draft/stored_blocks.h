/* DRAFT, not part of the frozen ABI: the blocks in this member's log, for sequencer drivers. A host may lack
 * this service or change its id. The driver then knows nothing about the log, and must not act as if it did. */
#ifndef CONDUCTOR_DRAFT_STORED_BLOCKS_H
#define CONDUCTOR_DRAFT_STORED_BLOCKS_H
#include "../services.h"
#ifdef __cplusplus
extern "C" {
#endif

#define CONDUCTOR_STORED_BLOCKS "conductor.draft.stored-blocks/0"

typedef struct conductor_stored_blocks {
    uint32_t size, reserved;
    /* OK if the log has this block and each later one up to the replicated head, so that the host could post
     * them. `hash` then gets 32 bytes, and `envelope` the block as post_payload gets it. If `envelope.append`
     * is NULL, no disk is read. NOT_FOUND: the log lacks one of them. Any other status: the host cannot tell
     * now. */
    conductor_status (*read)(const conductor_host*, const conductor_call*, uint64_t number, uint8_t* hash,
                             conductor_sink envelope);
} conductor_stored_blocks;
#ifdef __cplusplus
}
#endif
#endif
