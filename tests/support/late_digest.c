/* Preloaded into a real process, it stands for a thread that is still running while the process exits. After
 * the exit handlers it asks OpenSSL for a digest, and on success creates the file named by
 * CONDUCTOR_LATE_DIGEST. */
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <unistd.h>

__attribute__((destructor)) static void compute_digest(void) {
    const char* path = getenv("CONDUCTOR_LATE_DIGEST");
    unsigned char digest[EVP_MAX_MD_SIZE];
    if (path && EVP_Digest("", 0, digest, NULL, EVP_sha256(), NULL) == 1)
        close(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
}
