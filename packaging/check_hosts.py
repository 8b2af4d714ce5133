#!/usr/bin/env python3
"""packaging/check_hosts.py DIRECTORY: checks that packages from Debian 12 fit the hosts that docs/install.md names.

It reads the dependencies of the debs, and the libraries and symbol versions that each shipped file needs. The libraries of
GCC that a package bundles must come with their licence, and must stay private.
"""
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

# The newest symbol versions of RHEL 9.0, which has glibc 2.34, GCC 11 and OpenSSL 3.0.
RPM_SYMBOLS = {"GLIBC": "2.34", "GLIBCXX": "3.4.29", "CXXABI": "1.3.13", "GCC": "11.0", "OPENSSL": "3.0.0"}
RPM_LIBRARIES = r"(libc|libm|libdl|libpthread|libstdc\+\+|libgcc_s|libcrypto|libssl|ld-linux-[\w-]+)\.so\.\d+"
# Those of Ubuntu 22.04, the oldest host of the debs.
DEB_SYMBOLS = {**RPM_SYMBOLS, "GLIBC": "2.35", "GLIBCXX": "3.4.30", "GCC": "12.0.0", "ZLIB": "1.2.9"}
DEB_LIBRARIES = RPM_LIBRARIES + r"|libleveldb\.so\.1d|libyaml-0\.so\.2|libz\.so\.1"
# The upstream versions with which each Ubuntu was released. On 24.04, libssl3t64 provides libssl3.
UBUNTU = {
    "22.04": {"libc6": "2.35", "libgcc-s1": "12", "libstdc++6": "12", "libssl3": "3.0.2", "libleveldb1d": "1.23",
              "libyaml-0-2": "0.2.2", "zlib1g": "1:1.2.11", "passwd": "1:4.8.1", "procps": "2:3.3.17"},
    "24.04": {"libc6": "2.39", "libgcc-s1": "14", "libstdc++6": "14", "libssl3": "3.0.13", "libleveldb1d": "1.23",
              "libyaml-0-2": "0.2.5", "zlib1g": "1:1.3", "passwd": "1:4.13", "procps": "2:4.0.4"},
}


def output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout


def holds(version: str, relation: str, other: str) -> bool:
    return subprocess.run(["dpkg", "--compare-versions", version, relation, other], check=False).returncode == 0


def unmet_dependencies(deb: Path) -> Iterator[str]:
    for name, relation, wanted in re.findall(r"([^\s,]+)(?: \((\S+) (\S+)\))?", output("dpkg-deb", "--field", deb, "Depends")):
        for release, packages in UBUNTU.items():
            if name.startswith("conductor"):
                continue
            if name not in packages or (relation and not holds(packages[name], relation, wanted)):
                yield f"Ubuntu {release} is not known to have {name} {relation} {wanted}"


def unmet_needs(tree: Path, libraries: str, symbols: dict[str, str]) -> Iterator[str]:
    files = [file for file in sorted(tree.rglob("*")) if file.is_file() and file.suffix != ".debug" and file.read_bytes().startswith(b"\x7fELF")]
    bundled = {file.name for file in files}
    for file in files:
        report = output("readelf", "--dynamic", "--version-info", "--wide", file)
        for path in re.findall(r"\(R(?:UN)?PATH\).*\[(.*)\]", report):
            if not re.fullmatch(r"\$ORIGIN[^:]*", path):
                yield f"{file.relative_to(tree)} searches {path} for libraries"
        for library in re.findall(r"\(NEEDED\).*\[(.*)\]", report):
            if library not in bundled and not re.fullmatch(libraries, library):
                yield f"{file.relative_to(tree)} needs {library}"
        for library, needs in re.findall(r"File: (\S+).*\n((?:.*Name: .*\n)+)", report):
            for needed in [] if library in bundled else re.findall(r"Name: (\S+)", needs):
                prefix, _, version = needed.rpartition("_")
                if prefix not in symbols or not holds(version, "<=", symbols[prefix]):
                    yield f"{file.relative_to(tree)} needs {needed} of {library}"


def faults_of_bundle(tree: Path, provided: str) -> Iterator[str]:
    if re.search(r"libstdc\+\+|libgcc", provided):
        yield "it provides a library of GCC to other packages"
    if not any(tree.glob("usr/bin/conductor*")):
        return
    for library in ("libstdc++.so.6", "libgcc_s.so.1"):
        if not any(tree.glob(f"usr/lib/*/private/{library}")):
            yield f"it lacks a private {library}"
    licence = "".join(file.read_text() for file in tree.rglob("gcc-runtime"))
    for title in ("GNU GENERAL PUBLIC LICENSE", "GCC RUNTIME LIBRARY EXCEPTION"):
        if title not in licence:
            yield f"it lacks the {title}"


def problems_of(package: Path) -> Iterator[str]:
    with tempfile.TemporaryDirectory() as tree:
        if package.suffix == ".deb":
            output("dpkg-deb", "--extract", package, tree)
            yield from unmet_dependencies(package)
            yield from unmet_needs(Path(tree), DEB_LIBRARIES, DEB_SYMBOLS)
            output("dpkg-deb", "--control", package, Path(tree, "DEBIAN"))
            lists = [file.read_text() for name in ("shlibs", "symbols") for file in Path(tree).glob(f"DEBIAN/{name}")]
            yield from faults_of_bundle(Path(tree), output("dpkg-deb", "--field", package, "Provides") + "".join(lists))
        else:
            archive = subprocess.run(["rpm2cpio", package], check=True, stdout=subprocess.PIPE).stdout
            subprocess.run(["cpio", "--extract", "--make-directories", "--quiet"], check=True, input=archive, cwd=tree)
            yield from unmet_needs(Path(tree), RPM_LIBRARIES, RPM_SYMBOLS)
            yield from faults_of_bundle(Path(tree), output("rpm", "--query", "--provides", "--package", package))


def main(folder: Path) -> int:
    packages = sorted([*folder.glob("*.deb"), *folder.glob("*/*.rpm")])
    problems = [f"{package.name}: {problem}" for package in packages for problem in problems_of(package)]
    if not packages:
        problems.append(f"{folder} has no packages")
    print("\n".join(problems) or f"{len(packages)} packages fit RHEL 9 (rpm) and Ubuntu 22.04 and 24.04 (deb)")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
