/* Preloaded into conductord, because mounting needs privileges: statvfs() reports the directory
 * CONDUCTOR_VOLUME as a volume of CONDUCTOR_VOLUME_BYTES. The volume is also slow to give up a segment. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

static _Thread_local long long used;

static int add(const char* path, const struct stat* status, int type) {
    (void)path;
    if (type == FTW_F) used += status->st_size;
    return 0;
}

int statvfs(const char* path, struct statvfs* result) {
    (void)path;
    const char* directory = getenv("CONDUCTOR_VOLUME");
    const char* bytes = getenv("CONDUCTOR_VOLUME_BYTES");
    if (directory == NULL || bytes == NULL) abort();
    const long long size = strtoll(bytes, NULL, 10);
    used = 0;
    ftw(directory, add, 8);
    *result = (struct statvfs){.f_frsize = 1, .f_bavail = (fsblkcnt_t)(used < size ? size - used : 0)};
    return 0;
}

static void linger_over(const char* path) {
    if (strstr(path, ".segment") != NULL) usleep(100000);
}

int unlink(const char* path) {
    linger_over(path);
    return unlinkat(AT_FDCWD, path, 0);
}

int rename(const char* from, const char* to) {
    linger_over(from);
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}
