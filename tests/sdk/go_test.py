"""Checks and observers in Go, built as a third party does, in real daemons. GO names another go command."""
# ctest: COMPILES COST 150
import os
import re
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from rig.harness import ROOT
from rig.hosts import eventually, run_tool
from rig.plugin_hosts import PluginHostsTest, children
from rig.servers import Server

GO = os.environ.get("GO", "go")
MODULE, SDK = "conductord.invalid/conductor", ROOT / "sdk/go"
EXAMPLE, LAB = ((SDK / name / "main.go").read_text() for name in ("examples/l1-age", "testdata/lab"))
# With -trimpath the build cache serves every copy of the SDK.
OFFLINE = {"GOPROXY": "off", "GOTOOLCHAIN": "local", "GOWORK": "off", "GOFLAGS": "-trimpath -modcacherw -buildvcs=false"}


def run(folder, *command, fails=False, **variables):
    done = subprocess.run(command, cwd=folder, env=os.environ | OFFLINE | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=600, check=False)
    assert (done.returncode != 0) == fails, done.stdout
    return done.stdout


def result(value):
    return {"jsonrpc": "2.0", "id": 1, "result": value}


def block(age):
    return result({"timestamp": hex(int(time.time()) - age)})


def lab(mode, options="", name="lab", keys=""):
    return f'[[health]]\nname = "{name}"\nplugin = "org.example.lab-go"\nrole = "advice"\n{keys}\noptions = {{ mode = "{mode}"{options} }}\n'


def endpoint(name, server):
    return f'[endpoints.{name}]\nurl = "{server.url}"\n'


def place(comment):
    """The file and line of the lab's statement with that comment."""
    return f"main.go:{LAB[:LAB.index(comment)].count(chr(10)) + 1})"


@unittest.skipIf("TSAN_OPTIONS" in os.environ, "TSan cannot see how the Go runtime orders its threads")
@unittest.skipUnless(shutil.which(GO), "Go is not installed")
class Go(PluginHostsTest):
    @classmethod
    def setUpClass(cls):
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="conductor-go-")))
        cls.installed = shutil.copytree(SDK, cls.work / "share/conductor-sdk/go")
        cls.example, cls.lab = cls.build("l1-age", EXAMPLE), cls.build("lab", LAB, "-ldflags=-s -w")

    @classmethod
    def project(cls, name, source, replacement=None, **variables):
        folder = cls.work / name
        folder.mkdir()
        (folder / "main.go").write_text(source)
        for command in (("init", name), ("edit", f"-replace={MODULE}={replacement or cls.installed}"), ("tidy",)):
            run(folder, GO, "mod", *command, **variables)
        return folder

    @classmethod
    def build(cls, name, source, *flags, replacement=None, **variables):
        folder = cls.project(name, source, replacement, **variables)
        run(folder, GO, "build", "-buildmode=c-shared", *flags, "-o", f"{name}.so", **variables)
        return folder / f"{name}.so"

    def host_with(self, library, **environment):
        host = self.alone(**environment)
        self.install(library)
        return host

    def await_report(self, host, text, name="lab"):
        eventually(lambda: text in str(self.check(host, name)))
        return self.check(host, name)

    def test_the_headers_of_the_module_are_those_of_the_sdk(self):
        for name in ("plugin.h", "services.h"):
            self.assertTrue((SDK / name).read_bytes() == (ROOT / "sdk/include/conductor" / name).read_bytes(),
                            f"run: cp sdk/include/conductor/{name} sdk/go")

    def test_the_module_passes_the_tools_of_go(self):
        self.assertEqual(run(SDK, Path(run(SDK, GO, "env", "GOROOT").strip(), "bin/gofmt"), "-l", "."), "")
        run(SDK, GO, "vet", "./...", "./testdata/lab")
        run(SDK, GO, "test", "-vet=off", "./...")
        self.assertLessEqual(len(EXAMPLE.splitlines()), 40)

    def test_the_libraries_are_valid(self):
        """This includes the cancellation of a call, which must reach the example's request through its context."""
        for library in (self.example, self.lab):
            run_tool(f"plugin validate {library}")

    def test_it_builds_from_a_git_url(self):
        repository = self.work / "remote/conductord"
        shutil.copytree(SDK, repository / "sdk/go")
        settings = self.work / "gitconfig"
        settings.write_text(f'[url "file://{repository.parent}/"]\ninsteadOf = https://git.invalid/\n[protocol]\nallow = never\n'
                            '[protocol "file"]\nallow = always\n[user]\nname = Test\nemail = test@git.invalid\n')
        variables = {"GIT_CONFIG_GLOBAL": str(settings), "GOPRIVATE": "git.invalid", "GOMODCACHE": str(self.work / "modules")}
        for command in ("init -b main", "add .", "commit -m sdk"):
            run(repository, "git", *command.split(), **variables)
        for tag in re.search(r"for tag in (.*); do git tag", (ROOT / "RELEASING.md").read_text())[1].split():
            run(repository, "git", "tag", tag.strip('"').replace("$v", "0.6.0"), **variables)
        for name, version in (("from-git", "main"), ("from-tag", "v0.6.0")):
            library = self.build(name, EXAMPLE, replacement=f"git.invalid/conductord.git/sdk/go@{version}", **variables)
            self.assert_prints(run_tool(f"plugin inspect {library}"), "org.example.l1-age-go")

    def test_a_wrong_method_does_not_compile(self):
        folder = self.project("mistakes", EXAMPLE)
        for source, word in ((EXAMPLE.replace(") Judge(", ") judge("), "Judge"),
                             (EXAMPLE.replace("ctx context.Context)", "ctx context.Context, more int)"), "Judge"),
                             (EXAMPLE + "func (c *L1Age) Start() {}\n", "Start"),
                             (EXAMPLE.replace("conductor.Check `", "conductor.Observer `"), "isCheck")):
            (folder / "main.go").write_text(source)
            self.assertRegex(run(folder, GO, "build", "-buildmode=c-shared", fails=True), f"(?s)L1Age does not (satisfy|implement).*{word}")

    def test_a_wrong_tag_is_named_with_its_field(self):
        library = self.build("typo", EXAMPLE.replace('default:"1m"', 'defualt:"1m"'))
        message = "field L1Age.MaxAge: the tag has the unknown key"
        self.assert_prints(run_tool(f"plugin validate {library}", None), message)
        host = self.host_with(library)
        self.reload(host, '[[health]]\nname = "l1"\nplugin = "org.example.l1-age-go"\n', "event=reload_refused")
        eventually(lambda: message in host.log())

    def test_the_example_judges_the_age_of_l1(self):
        host, l1 = self.host_with(self.example), Server(self, block(0))
        self.reload(host, endpoint("l1", l1) + '[[health]]\nname = "l1"\nplugin = "org.example.l1-age-go"\nrole = "advice"\n'
                    'interval = "100ms"\n')
        eventually(lambda: self.check(host, "l1")["verdict"] == "healthy")
        self.assertEqual([l1.requests[0][0][key] for key in ("method", "params")], ["eth_getBlockByNumber", ["latest", False]])
        l1.answer = block(1000)
        self.assertEqual(self.await_report(host, "l1.old", "l1")["verdict"], "unhealthy")
        self.assertRegex(self.metrics(host), r'age_seconds{plugin="l1"} 10\d\d')
        for l1.answer, error in ((result(None), "the result is null"), (result({}), "timestamp of the block"), (503, "eth_getBlockByNumber: ")):
            eventually(lambda error=error: error in (self.check(host, "l1").get("error") or ""))

    def test_options_log_metrics_and_hooks(self):
        host = self.host_with(self.lab, LAB_TOKEN="very-secret")
        self.reload(host, lab("options"))
        self.await_report(host, "[true 3 0.5  0 1m0s 1024 [] [] leader]")
        self.assertRegex(host.log(), 'lvl=info msg="lab started".* name=lab count=3 odd=')
        self.assertRegex(self.metrics(host), r'runs\w*{.*mode="options".*} [1-9]')
        self.reload(host, lab("options", ', flag = false, count = 9, ratio = 2.5, text = "hi", token = { env = "LAB_TOKEN" }, pause = "90s", '
                              'size = "2MiB", ports = [1, -2], others = ["node", "execution"]'))
        self.await_report(host, "[false 9 2.5 hi 11 1m30s 2097152 [1 -2] [node execution] leader]")
        eventually(lambda: 'lvl=warn msg="lab stopped"' in host.log())
        for tables, error in ((lab("options", ", count = 10"), "between 1 and 9"), (lab("options", ', size = "2GiB"'), "out of range"),
                              (lab("options", ', text = "much too long"'), "0 to 8"), (lab("other"), "not a valid choice"),
                              ('[[observers]]\nname = "relay"\nplugin = "org.example.relay-go"\n', "is required"),
                              (lab("bad-start", name="new"), "the lab is closed")):
            self.assertIn(error, self.reload(host, tables, "event=reload_refused"))
        self.assert_prints(host.ctl("plugin try org.example.lab-go --set mode=failed-start", None), "the lab is busy")

    def test_a_secret_file_is_read_as_text(self):
        host = self.host_with(self.lab)
        tables = lab("options", f', token = {{ file = "{host.folder}/secret" }}')
        (host.folder / "secret").write_text("very-secret \r\n  \r\n", encoding="utf-8-sig")
        self.reload(host, tables)
        self.await_report(host, " 11 1m0s")
        (host.folder / "secret").write_text("very-secret", encoding="utf-16")
        self.assertIn("secret:1:1: not UTF-8", self.reload(host, tables, "event=reload_refused"))

    def test_a_panic_gives_no_result_and_a_trace(self):
        host = self.host_with(self.lab)
        self.reload(host, lab("options", name="sound"))
        for mode, error, where in (("nil", "nil pointer dereference", place("the line of the nil pointer")),
                                   ("panic", "too deep", place("the line of the panic")), ("goexit", "in Judge: <nil>", "main.go:")):
            self.reload(host, lab("options", name="sound") + lab(mode))
            self.assertIn(where, self.await_report(host, error)["error"])
            processes = children(host)
            eventually(lambda error=error, where=where: len(re.findall(f"lvl=error.*{error}.*trace=.*{re.escape(where)}", host.log())) > 2)
            self.assertEqual(children(host), processes)
        self.assertNotRegex(host.log(), "plugin_crashed|signal handler")

    def test_requests_and_their_errors(self):
        host, server = self.host_with(self.lab), Server(self, result({"number": 7}))
        tables, option = endpoint("server", server), ', server = "server"'
        self.reload(host, tables + lab("rpc", option))
        self.await_report(host, "[7 false false]")
        for server.answer, seen in ((result(None), "[0 true false]"), (result("text"), "[0 false true]"),
                                    ({"jsonrpc": "2.0", "id": 1, "error": {"code": -32000, "message": "no"}}, "[-32000 no true]")):
            self.await_report(host, seen)
        server.answer = 404
        self.reload(host, tables + lab("http", option))
        self.await_report(host, "[200 <nil> 404 404 <nil>]")
        self.assertEqual((server.paths[0], server.requests[-1][0]), ("/ready", {"a": 1}))

    def test_contexts_end(self):
        host, silent = self.host_with(self.lab), Server(self, None)
        self.reload(host, endpoint("server", silent) + lab("short", ', server = "server"', keys='timeout = "5s"'))
        self.await_report(host, "[true true <nil>]")
        self.reload(host, lab("wait", keys='timeout = "200ms"'))
        eventually(lambda: re.search('lab waited.*err="context deadline exceeded"', host.log()))

    def test_a_verdict_at_the_end_of_the_context_counts(self):
        host = self.host_with(self.lab)
        self.reload(host, lab("give-up", keys='timeout = "1s"'))
        self.assertEqual(self.await_report(host, "the server does not respond")["verdict"], "unhealthy")

    def test_an_ended_call_or_instance_gives_an_error(self):
        host, server = self.host_with(self.lab), Server(self, result(1))
        tables = endpoint("server", server) + lab("options", name="keeps-the-process")
        self.reload(host, tables + lab("outlive", ', server = "server"'))
        self.await_report(host, "[lab_ask: cancelled <nil>]")
        self.reload(host, tables + lab("outlive", ', server = "server", count = 4'))
        self.await_report(host, "[lab_ask: cancelled lab_ask: cancelled: the instance has ended]")
        self.assertNotIn("plugin_crashed", host.log())

    def test_an_observer_gets_an_event_again_after_a_temporary_error(self):
        host, chat = self.host_with(self.lab), Server(self, 503)
        self.reload(host, endpoint("chat", chat) + '[[observers]]\nname = "relay"\nplugin = "org.example.relay-go"\n'
                    'options = { chat = "chat" }\n')
        for reason in ("panic", "upgrade"):
            host.call("conductor_pause", {"reason": reason})
            host.call("conductor_resume")
        eventually(lambda: chat.requests)
        chat.answer = 200
        told, = eventually(chat.accepted)
        self.assertEqual(chat.requests[0], (told, 503))
        self.assertEqual((told["Kind"], told["Member"], told["Reason"], told["JSON"]["reason"]), ("paused", "seq-1", "upgrade", "upgrade"))
        self.assertIn("seq-1 was paused", told["Line"])
        self.assertEqual(self.lost(host, "relay"), 1)
        self.assertRegex(host.log(), r"panic in Observe: the relay broke.*trace=.*main\.go:")
        self.assert_prints(host.ctl("plugin try relay"), "it has skipped the test event")
        self.assert_problem_stays_due(host, "relay")
        self.assertEqual(self.lost(host, "relay"), 1)


if __name__ == "__main__":
    unittest.main()
