"""The check of L1's age in Go and in Rust, written and built by the commands of the SDK's page."""
import re
from typing import NamedTuple

from rig.harness import ROOT

# Each call leaves 40 processes behind, and panics.
GO_BUGS = ('for i := 0; i < 40; i++ { _ = exec.Command("sleep", "600").Start() }\n'
           'if c.MaxAge > 0 { var nowhere *L1Age; nowhere.MaxAge = 1 }\n')
RUST_BUGS = ('for _ in 0..40 { std::process::Command::new("sleep").arg("600").spawn()?; }\n'
             'assert!(self.max_age.is_zero(), "a bug");\n')


class Language(NamedTuple):
    name: str
    plugin: str
    library: str
    source: str
    test: str
    edits: dict

    def commands(self):
        """They run in an empty folder."""
        section = (ROOT / "sdk/README.md").read_text().split(f"\n## A check in {self.name}\n")[1].split("\n## ")[0]
        return "".join(re.findall(r"```bash\n(.*?)```", section, re.S))

    def commands_with_bugs(self):
        """The result would neither validate nor pass its test."""
        text = re.sub(r"(?m)^(conductorctl plugin validate|go test|cargo test).*\n", "", self.commands())
        for place, addition in self.edits.items():
            assert text.count(place) == 1, place
            text = text.replace(place, place + addition)
        return text


GO = Language("Go", "org.example.l1-age-go", "l1-age.so", "main.go", "main_test.go",
              {'\t"fmt"\n': '\t"os/exec"\n', "(conductor.Finding, error) {\n": GO_BUGS})
RUST = Language("Rust", "org.example.l1-age-rust", "target/release/libl1_age.so", "src/lib.rs", "tests.rs",
                {"-> Result<Finding> {\n": RUST_BUGS})


def l1_block(timestamp):
    return {"jsonrpc": "2.0", "id": 1, "result": {"number": "0x1", "timestamp": hex(int(timestamp))}}


def l1_tables(plugin, url, role="gate"):
    return (f'[endpoints.l1]\nurl = "{url}"\n[[health]]\nname = "l1-age"\nplugin = "{plugin}"\nrole = "{role}"\n'
            'options = { max_age = "1h" }\n')
