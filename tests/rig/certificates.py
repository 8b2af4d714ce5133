"""Authorities and certificates for tests, made with the openssl command (docs/security.md#certificates).

    authority = Authority(directory)
    member = authority.member("seq-1")          # .cert, .key and .ca are paths
    expired = authority.member("seq-1", days=-1)
    context = client_context(authority.cert, authority.client("alice"))
"""

import dataclasses
import datetime
import ipaddress
import pathlib
import ssl
import subprocess
import tempfile

LOOPBACK = ("localhost", "127.0.0.1", "::1")
P256 = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")  # as `openssl req -newkey` takes it

CONFIGURATION = """\
[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = names
[names]
commonName = supplied
[req]
distinguished_name = names
[extensions]
subjectKeyIdentifier = hash
"""


@dataclasses.dataclass(frozen=True)
class Issued:
    cert: pathlib.Path  # with the intermediate authorities
    key: pathlib.Path
    ca: pathlib.Path  # the root


def _openssl(directory, *arguments):
    done = subprocess.run(["openssl", *map(str, arguments)], cwd=directory, capture_output=True, text=True, timeout=120, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"openssl {arguments[0]}: {done.stderr}")


def _date(days):
    return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=days)).strftime("%Y%m%d%H%M%SZ")


def _alternative_name(host):
    try:
        return f"IP:{ipaddress.ip_address(host)}"
    except ValueError:
        return f"DNS:{host}"


def _make(directory, common_name, extensions, issuer, days, starts_in=None, kind=P256):
    """Returns the paths of a new certificate and its key. Without an issuer it signs itself."""
    place = pathlib.Path(tempfile.mkdtemp(prefix="certificate-", dir=directory)).resolve()
    cert, key = place / "cert.pem", place / "key.pem"
    if issuer:
        extensions = [*extensions, "authorityKeyIdentifier = keyid"]
    (place / "index").touch()
    (place / "openssl.cnf").write_text(CONFIGURATION + "\n".join(extensions) + "\n")
    _openssl(place, "req", "-new", "-config", "openssl.cnf", "-newkey", *kind, "-nodes",
             "-keyout", key, "-subj", f"/CN={common_name}", "-out", "request.pem")
    signer = ["-cert", issuer.cert, "-keyfile", issuer.key] if issuer else ["-selfsign", "-keyfile", key]
    start = min(days, 0) - 1 if starts_in is None else starts_in
    _openssl(place, "ca", "-batch", "-notext", "-config", "openssl.cnf", "-extensions", "extensions", *signer,
             "-startdate", _date(start), "-enddate", _date(days), "-in", "request.pem", "-out", cert)
    key.chmod(0o600)
    return cert, key


class Authority:
    """Writes below `directory`. `days` is the time until expiry: negative for the past, a fraction for seconds."""

    def __init__(self, directory, name="test authority", days=3650, parent=None):
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        extensions = ["basicConstraints = critical, CA:TRUE", "keyUsage = critical, keyCertSign, cRLSign"]
        self.cert, self.key = _make(self.directory, name, extensions, parent, days)
        self.root = parent.root if parent else self.cert
        self._chain = self.cert.read_text() + parent._chain if parent else ""

    def member(self, name, hosts=LOOPBACK, **details):
        return self.issue(name, "serverAuth, clientAuth", hosts, **details)

    def client(self, name, **details):
        return self.issue(name, "clientAuth", (), **details)

    def issue(self, name, usage, hosts=(), days=365, starts_in=None, uri=True, kind=P256):
        """`usage` is the extended key usage, or None. With uri=False only the common name holds `name`."""
        extensions = ["basicConstraints = CA:FALSE", "keyUsage = critical, digitalSignature"]
        if usage:
            extensions.append(f"extendedKeyUsage = {usage}")
        names = ([f"URI:conductord:{name}"] if uri else []) + [_alternative_name(host) for host in hosts]
        if names:
            extensions.append("subjectAltName = " + ", ".join(names))
        cert, key = _make(self.directory, name, extensions, self, days, starts_in, kind)
        cert.write_text(cert.read_text() + self._chain)
        return Issued(cert, key, self.root)


def bundle(path, *authorities):
    """Writes a `tls.ca` that trusts all `authorities`, and returns its path."""
    pathlib.Path(path).write_text("".join(authority.root.read_text() for authority in authorities))
    return pathlib.Path(path)


def client_context(ca, own=None, check_hostname=True):
    """For a client that trusts the file `ca` and presents the certificate `own`."""
    context = ssl.create_default_context(cafile=str(ca))
    context.check_hostname = check_hostname
    if own:
        context.load_cert_chain(own.cert, own.key)
    return context
