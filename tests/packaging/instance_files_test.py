"""instance_files_test.py DIRECTORY: `check` starts nothing, and no command harms the files of a chain. One host has real systemd."""
# ctest: STAGE packages
import sys
import unittest
from pathlib import Path

from rig.hosts import eventually
from rig.provider import ProviderTest

CHECK, UNIT = "conductorctl --network acme check", "conductord@acme"
FILES = "find /etc/conductord /var/lib/conductord/*/ -path '*-1' -prune -o -type f -printf '%p %u %g %m %s %T@\\n' | sort"


class InstanceFiles(ProviderTest):
    packages = Path(sys.argv.pop(1)).resolve()

    def setUp(self):
        super().setUp()
        self.start_hosts(1)
        self.acme = self.onboard("acme", [1], secured=True)
        self.root = self.machines[1].root

    def shell(self, script):
        return self.on(1, script)

    def drop_in(self, lines, script=None):
        (self.root / f"etc/systemd/system/{UNIT}.service.d/override.conf").write_text(f"[Service]\n{lines}\n")
        if script:
            (self.root / "usr/local/bin/start").write_text(f"#!/bin/sh\n{script}\n")
        self.shell("touch /usr/local/bin/start; chmod 755 /usr/local/bin/start; systemctl daemon-reload")

    def daemons(self):
        return self.shell("grep -lsx conductord /proc/*/comm || true")

    def test_check_starts_nothing_and_judges_each_unit(self):
        by_script, running = "ExecStart=\nExecStart=/usr/local/bin/start", self.daemons()
        for lines, script in (("ExecStart=\nExecStart=/bin/sh -c 'A=$$(echo 1) exec conductord'", None), (by_script, "exec conductord"),
                              (f"{by_script}\nNotifyAccess=all", "conductord; true"),
                              ("ExecStartPre=+/bin/touch /srv/hook\nExecStopPost=+/bin/touch /srv/hook\n[Unit]\nWants=conductord.service", None),
                              ("LoadCredential=ca:/etc/conductord/%I/security/ca.pem\nEnvironment=OP_CONDUCTOR_TLS_CA=%d/ca", None)):
            self.drop_in(lines, script)
            self.assertIn("is valid", self.shell(CHECK))
        self.shell(f"test ! -e /srv/hook; systemctl reload {UNIT}")
        self.assertEqual(self.daemons(), running)
        self.drop_in(by_script, "exec conductord --rpc.port=word")
        self.assertIn("word", self.refusal(1, CHECK))
        for lines, cause in (("ReadWritePaths=/mnt/missing", "/mnt/missing"), ("ExecStart=/usr/bin/conductord", "bad-setting"),
                             ("ExecStartPre=/mnt/hook", "/mnt/hook"), ("[Unit]\nRequires=gone.service", "gone.service"),
                             ("StandardOutput=append:/mnt/logs/acme", "/mnt/logs"), (by_script, "with exec")):
            self.drop_in(lines, "conductord; true")
            self.assertIn(cause, self.refusal(1, CHECK))
        self.drop_in("BindPaths=/mnt/missing")
        self.assertRegex(self.refusal(1, CHECK), "(?s)cannot tell.*/mnt/missing")

        self.shell(f"systemctl stop {UNIT}")
        data = self.shell("find /var/lib/conductord -printf '%p %T@\\n'")
        for script in ("unset CONDUCTORD_CHECK; exec conductord", "sleep 1000"):
            self.drop_in(by_script, script)
            self.assertIn("cannot tell", self.refusal(1, CHECK))
        self.refusal(1, f"timeout -s INT 2 {CHECK}")
        self.assertEqual((self.daemons(), self.shell("find /var/lib/conductord -printf '%p %T@\\n'")), ("", data))
        self.assertEqual(self.shell("find /run -name 'conductorctl_*'; systemctl list-units --all --no-legend 'conductorctl_*'"), "")

        self.drop_in("")
        self.shell("chown -R root /var/lib/conductord/acme/acme-1")
        self.assertNotIn("is valid", self.refusal(1, CHECK))
        self.shell(f"chown -R conductord-acme /var/lib/conductord/acme; {CHECK}; mv /var/lib/conductord/acme /mnt/; ln -s /mnt/acme /var/lib/conductord/")
        self.drop_in("ReadWritePaths=/mnt/acme")
        self.assertIn("is a link", self.refusal(1, CHECK))
        self.shell("rm /var/lib/conductord/acme; echo OP_CONDUCTOR_RAFT_STORAGE_DIR=/mnt/acme >> /etc/conductord/acme/conductord.env")
        self.assertIn("is valid", self.shell(CHECK))
        self.drop_in("")
        self.assertIn("ReadWritePaths", self.refusal(1, CHECK))

    def test_a_wrong_folder_changes_nothing(self):
        bolt = self.onboard("bolt", [1], secured=True)
        self.shell("echo OP_CONDUCTOR_NETWORK=acme >> /etc/conductord/bolt/conductord.env; cd /srv;"
                   "conductorctl --network acme secure init acme-locks acme-2=192.0.2.2; conductorctl --network acme secure init other acme-1=192.0.2.1")
        before = self.shell(FILES)
        for change, cause in (("sed -i s/acme-1/acme-2/ conductord.env", "that of acme-2"), (f"rm *; cp ../{bolt.name}/security.toml .", "another chain"),
                              ("cp ../acme-locks/hosts/acme-2/* .", "would not start"), ("cp ../other/hosts/acme-1/* .", "not this chain's"),
                              ("echo OP_CONDUCTOR_AUTH_MODE=off >> conductord.env", "weaken auth.mode"), ("ln -s /etc/shadow secret", "is a link"),
                              ("echo '# new' >> acme.toml", "another chain may use"), ("echo '[tls' > typo.toml", "typo.toml"),
                              ("echo OP_CONDUCTOR_RPC_PORT=8602 >> conductord.env", "conductord@bolt"), ("echo no > member.key", "would not start"),
                              ("rm *; cp -r ../acme .", "not the folder of one member"), ("sed -i 's/^monitor monitor/monitor operator/' auth", "another role"),
                              ("sed -i '1s/^/\\xef\\xbb\\xbf/' conductord.env", "byte order mark")):
            self.shell(f"rm -rf /srv/wrong; cp -r /srv/acme /srv/wrong; cd /srv/wrong; {change}")
            self.assertIn(cause, self.refusal(1, "conductorctl instance create acme --from /srv/wrong"), change)
            self.assertEqual(self.shell(FILES), before, change)
        self.shell("sed -i /^batcher/d /etc/conductord/acme/security/auth")
        self.assertIn("withdrawn token", self.refusal(1, "conductorctl instance create acme --from /srv/acme"))
        self.shell("cd /srv/acme; sed -i.bak /^batcher/d auth; mkdir .git; touch .git/HEAD")
        self.assertEqual(self.acme.install(1), "unchanged")
        self.shell("sed -i /MIN_PEER_COUNT/d /srv/acme/conductord.env")
        self.assertEqual([self.acme.install(1), self.acme.install(1)], ["needs restart"] * 2)
        self.shell(f"systemctl restart {UNIT}")
        self.assertEqual(self.acme.install(1), "unchanged")
        self.shell("sed -i '$d' /etc/conductord/bolt/conductord.env; cp -a /etc/conductord/acme /srv/backup;"
                   "echo OP_CONDUCTOR_RAFT_BOOTSTRAP=true | tee -a /srv/backup/conductord.env >> /srv/acme/conductord.env")
        self.assertEqual([self.acme.install(1), self.acme.install(1)], ["needs restart"] * 2)
        self.shell(f"systemctl stop {UNIT}; conductorctl instance remove acme --yes")
        self.assertIn("raft.bootstrap", self.refusal(1, "conductorctl instance create acme --from /srv/backup"))
        self.assertIn("starts paused", self.shell("sed -i '$d' /srv/backup/conductord.env; cp /srv/acme/acme.toml /srv/backup/;"
                                                  "conductorctl instance create acme --from /srv/backup"))

    def test_no_command_harms_the_files_of_another_chain(self):
        before = self.shell(FILES)
        self.shell("ln -s acme /etc/conductord/old; conductorctl instance remove old --yes; test ! -L /etc/conductord/old")
        self.assertIn("Its chains are acme", self.shell("conductorctl instance remove old --yes"))
        self.shell("chown root: /var/lib/conductord; systemctl start conductord || true; systemctl stop conductord")
        self.assertEqual(self.shell(FILES), before)
        self.assertEqual(self.shell("stat -c %U /var/lib/conductord /var/lib/conductord/acme/acme-1"), "conductord\nconductord-acme\n")

        self.shell("PATH=/usr/bin:/bin conductorctl instance create bolt; sed s/860/870/ /srv/acme/conductord.env > /etc/conductord/bolt/conductord.env;"
                   "mv /etc/conductord/acme/conductord.env /srv/env; echo 'no variable' > /etc/conductord/acme/conductord.env")
        self.shell("conductorctl instance remove bolt --yes; test -e /etc/conductord/networks.d/acme.toml; mv /srv/env /etc/conductord/acme/conductord.env")

        self.shell("chmod 500 /var/lib/conductord/acme/acme-1")
        self.assertIn("cannot save the pause", self.refusal(1, "conductorctl --network acme pause"))
        self.shell("chmod 700 /var/lib/conductord/acme/acme-1; conductorctl --network acme pause; conductorctl --network acme resume")

        self.shell(f"cd /etc/conductord; cp -a acme/security/auth a; mv a acme/security/auth; systemctl reload {UNIT}; cp -a acme /srv/new; mv acme acme.old; mv /srv/new acme")
        self.refusal(1, f"systemctl reload {UNIT}")
        self.assertIn(f"restart {UNIT}", self.refusal(1, "conductorctl --network acme doctor"))
        self.shell(f"systemctl restart {UNIT}; systemctl reload {UNIT}; rm -r /etc/conductord/acme.old")

    def test_files_from_an_earlier_host_get_the_new_user(self):
        self.shell(f"systemctl revert {UNIT}; systemctl stop {UNIT}; userdel conductord-acme; cd /etc/conductord/acme; chgrp -R 4711 .;"
                   "touch notes; chgrp adm notes; chown -R 4711:4711 /var/lib/conductord/acme")
        self.assertIn("instance create acme", self.refusal(1, CHECK))
        self.shell(f"conductorctl instance create acme; systemctl start {UNIT}")
        self.assertEqual(self.shell("cd /etc/conductord/acme; stat -c %U:%G notes security/auth"), "root:adm\nroot:conductord-acme\n")
        before = self.acme.blocks()
        eventually(lambda: self.acme.blocks() > before + 1)
        self.shell(f"systemctl stop {UNIT}; mount -t tmpfs none /var/lib/conductord/acme; touch /var/lib/conductord/acme/data;"
                   "apt-get purge -y conductord; test ! -e /var/lib/conductord/acme/data")


if __name__ == "__main__":
    unittest.main()
