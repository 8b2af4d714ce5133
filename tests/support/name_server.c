/* Preloaded into a real process: the names N.test, where N is a number. While the file named by
 * CONDUCTOR_NAME_SERVER holds the first three parts of an IPv4 address, such as "127.1.2.", N is the fourth.
 * While it says "down" a lookup fails, "gone" denies the name, and while it says "slow" it fails after 5 s. The
 * word "late" behind the three parts and a blank delays each answer by 5 s. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

typedef int (*LookUp)(const char*, const char*, const struct addrinfo*, struct addrinfo**);

int getaddrinfo(const char* host, const char* service, const struct addrinfo* hints, struct addrinfo** found) {
    const LookUp real = (LookUp)dlsym(RTLD_NEXT, "getaddrinfo");
    const char* suffix = host ? strchr(host, '.') : NULL;
    const char* path = getenv("CONDUCTOR_NAME_SERVER");
    if (!path || !suffix || strcmp(suffix, ".test") != 0) return real(host, service, hints, found);

    char subnet[32] = "";
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t got = file < 0 ? 0 : read(file, subnet, sizeof subnet - 1);
    if (file >= 0) close(file);
    if (strcmp(subnet, "slow") == 0) sleep(5);
    if (strcmp(subnet, "gone") == 0) return EAI_NONAME;
    char* rest = strchr(subnet, ' ');
    if (rest) *rest++ = 0;
    if (got <= 0 || !strchr(subnet, '.')) return EAI_AGAIN;
    if (rest && strcmp(rest, "late") == 0) sleep(5);

    char address[64];
    snprintf(address, sizeof address, "%s%ld", subnet, strtol(host, NULL, 10));
    const struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    return real(address, service, &numeric, found);
}
