/* Preloaded into a real process: a disk that fails, hangs, is slow or full. While the file named by
 * CONDUCTOR_DISK_FAULTS says "fail", every fdatasync fails with EIO; "slow MS" makes each take that much
 * longer; "hang SECONDS" holds all of them until that long after the first, then the disk works again, as
 * after a controller's reset. While it says "hold", none returns. While it says "full", every pwritev and
 * fallocate fails with ENOSPC. A flush that hangs creates the file CONDUCTOR_DISK_HANGS, if that is set.
 * While it says "nfs", an exclusive flock needs a descriptor that may write. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static atomic_long hang_until; /* in milliseconds of the monotonic clock; 0: not hanging yet */

static long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* Reads the control file. Returns 0 if there is none. */
static int read_fault(char text[64]) {
    const char* path = getenv("CONDUCTOR_DISK_FAULTS");
    if (!path) return 0;
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) return 0;
    ssize_t got = read(file, text, 63);
    close(file);
    if (got <= 0) return 0;
    text[got] = 0;
    return 1;
}

/* Applies "hold", "slow" and "hang". Returns 1 if the flush must fail. */
static int delay_or_fail(void) {
    char text[64];
    long amount = 0;
    if (!read_fault(text)) return 0;
    while (strncmp(text, "hold", 4) == 0) {
        usleep(20000);
        if (!read_fault(text)) return 0;
    }
    if (strncmp(text, "fail", 4) == 0) return 1;
    if (sscanf(text, "slow %ld", &amount) == 1) usleep((useconds_t)amount * 1000);
    if (sscanf(text, "hang %ld", &amount) != 1) return 0;

    const char* mark = getenv("CONDUCTOR_DISK_HANGS");
    int file = mark ? open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
    if (file >= 0) close(file);

    long none = 0;
    atomic_compare_exchange_strong(&hang_until, &none, now() + amount * 1000);
    while (now() < atomic_load(&hang_until)) usleep(20000);
    return 0;
}

/* Returns 1 and sets errno if the disk is full. */
static int full(void) {
    char text[64];
    if (!read_fault(text) || strncmp(text, "full", 4) != 0) return 0;
    errno = ENOSPC;
    return 1;
}

int flock(int file, int operation) {
    char text[64];
    if (read_fault(text) && strncmp(text, "nfs", 3) == 0 && (operation & LOCK_EX) &&
        (fcntl(file, F_GETFL) & O_ACCMODE) == O_RDONLY) {
        errno = EBADF;
        return -1;
    }
    return (int)syscall(SYS_flock, file, operation);
}

int fdatasync(int file) {
    if (delay_or_fail()) {
        errno = EIO;
        return -1;
    }
    int (*real)(int) = (int (*)(int))dlsym(RTLD_NEXT, "fdatasync");
    return real(file);
}

ssize_t pwritev(int file, const struct iovec* pieces, int count, off_t offset) {
    if (full()) return -1;
    ssize_t (*real)(int, const struct iovec*, int, off_t) =
        (ssize_t (*)(int, const struct iovec*, int, off_t))dlsym(RTLD_NEXT, "pwritev");
    return real(file, pieces, count, offset);
}

int fallocate(int file, int mode, off_t offset, off_t bytes) {
    if (full()) return -1;
    int (*real)(int, int, off_t, off_t) = (int (*)(int, int, off_t, off_t))dlsym(RTLD_NEXT, "fallocate");
    return real(file, mode, offset, bytes);
}
