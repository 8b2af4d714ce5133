#include "core/lib/tls/pem.hpp"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "core/lib/base/masked_path.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/text_file.hpp"
#include "core/lib/runtime/errno_text.hpp"

namespace conductor::tls {

namespace {

using OwnedBio = Owned<BIO, ::BIO_free>;

constexpr off_t max_pem_bytes = off_t{1} << 20U;
constexpr std::size_t most_notes = 10;

// OpenSSL passes over whatever it does not recognise. Text between blocks is usual, and so is a key beside its
// certificate.
void note_skipped(const PemFile& file, std::string_view content, std::vector<std::string>& skipped) {
    constexpr std::string_view begin{"-----BEGIN "};
    bool inside = false, has_key = false;
    content = text::without_byte_order_mark(content);
    for (std::size_t number = 1; !content.empty() && skipped.size() < most_notes; ++number) {
        const auto raw = content.substr(0, content.find('\n'));
        content.remove_prefix(std::min(raw.size() + 1, content.size()));
        const auto line = raw.substr(0, raw.find_last_not_of(" \t\r") + 1);
        const auto note = [&](const char* why) {
            skipped.push_back(file_error(file, text::concat("line ", std::to_string(number), ": ", why)).text);
        };
        if (line.starts_with(begin) && line.ends_with("-----")) {
            inside = true;
            const bool key = line.ends_with("PRIVATE KEY-----");
            if (key && std::exchange(has_key, true)) note("a second key is not used");
            if (!key && !line.ends_with(" CERTIFICATE-----") && !line.ends_with(" PARAMETERS-----"))
                note("this block is neither a certificate nor a key, and is not used");
        } else if (!line.starts_with('#') && line.find("--END ") != std::string_view::npos &&
                   !std::exchange(inside, false)) {
            note("the block that ends here is not used, because no line before it begins with -----BEGIN");
        }
    }
}

Result<OwnedBio, ErrorText> open_pem(const PemFile& file, std::vector<std::string>& skipped) {
    if (file.path.empty()) return ErrorText{file.option + " is not set"};
    // Without O_NONBLOCK, a named pipe would wait for a writer.
    const int descriptor = ::open(file.path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (descriptor < 0) return file_error(file, errno_text({errno, boost::system::system_category()}));
    OwnedBio source{::BIO_new_fd(descriptor, BIO_CLOSE)};
    if (!source) {
        ::close(descriptor);
        return file_error(file, take_openssl_error());
    }
    struct stat status{};
    if (::fstat(descriptor, &status) != 0 || !S_ISREG(status.st_mode))
        return file_error(file, "not a regular file");
    if (status.st_size > max_pem_bytes) return file_error(file, "larger than 1 MiB");
    std::string text(static_cast<std::size_t>(status.st_size), '\0');
    const auto size = ::read(descriptor, text.data(), text.size());
    if (size < 0) return file_error(file, errno_text({errno, boost::system::system_category()}));
    if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF"))
        return file_error(file, "the file is UTF-16; save it as UTF-8");
    if (text.starts_with("0\x82") || text.starts_with("0\x81"))
        return file_error(file, "the file is DER or PKCS#12; convert it to PEM format with openssl");
    note_skipped(file, text, skipped);
    OwnedBio memory{::BIO_new(::BIO_s_secmem())};
    const bool copied = memory && ::BIO_write(memory.get(), text.data(), static_cast<int>(size)) == size;
    ::OPENSSL_cleanse(text.data(), text.size());
    if (!copied) return file_error(file, take_openssl_error());
    ::BIO_ctrl(memory.get(), BIO_C_SET_BUF_MEM_EOF_RETURN, 0, nullptr);
    ::ERR_clear_error();
    return memory;
}

int refuse_password(char* /*password*/, int /*size*/, int /*writing*/, void* asked) {
    *static_cast<bool*>(asked) = true;
    return -1;
}

}  // namespace

ErrorText file_error(const PemFile& file, const std::string& problem) {
    return {file.option + " " + masked_path(file.path) + ": " + problem};
}

Result<std::vector<OwnedCertificate>, ErrorText> read_certificates(const PemFile& file,
                                                                   std::vector<std::string>& skipped) {
    const auto source = open_pem(file, skipped);
    if (!source) return source.error();
    std::vector<OwnedCertificate> found;
    bool encrypted = false;
    while (auto* next = ::PEM_read_bio_X509_AUX(source->get(), nullptr, refuse_password, &encrypted))
        found.emplace_back(next);
    if (::ERR_GET_REASON(::ERR_peek_last_error()) != PEM_R_NO_START_LINE)
        return file_error(
            file, "certificate " + std::to_string(found.size() + 1) + " is damaged: " + take_openssl_error());
    ::ERR_clear_error();
    if (found.empty()) return file_error(file, "holds no certificate in PEM format");
    return found;
}

Result<OwnedKey, ErrorText> read_key(const PemFile& file, std::vector<std::string>& skipped) {
    const auto source = open_pem(file, skipped);
    if (!source) return source.error();
    bool encrypted = false;
    OwnedKey key{::PEM_read_bio_PrivateKey(source->get(), nullptr, refuse_password, &encrypted)};
    ::ERR_clear_error();
    if (key) return key;
    return file_error(file, encrypted ? "the key is encrypted; remove its password with `openssl pkey`"
                                      : "holds no private key in PEM format");
}

}  // namespace conductor::tls
