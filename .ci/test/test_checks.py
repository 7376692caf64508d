"""Runs .ci/checks.sh in a small project whose checks note that they have run."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

CI = Path(__file__).resolve().parents[1]
RUN = """#!/usr/bin/env bash
set -euo pipefail
. .ci/checks.sh
describe_machine() { echo "${PROGRAMS:-}"; }
step() {
  echo "ran $1"
  local action=ON_$1
  bash -c "${!action:-}"
  true
}
check always 'step always'
check code 'step code' src
check pages 'step pages' docs
check lint 'step lint' .
read_arguments "$@"
lock_clone
for _ in $(seq "${QUEUES:-1}"); do
  in_background run_in_turn "${checks[@]}"
done
wait
summarize
"""
ALL = ["always", "code", "pages", "lint"]


class ChecksTest(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="größe 客户 ")))
        self.project = self.home / "project"
        for name in ("checks.sh", "records.sh"):
            self.write(f".ci/{name}", (CI / name).read_text())
        self.write("run", RUN)
        self.write(".gitignore", "target/\n")
        self.write("src/Main.java", "class Main {}\n")
        self.write("docs/index.md", "# Manual\n")
        subprocess.run("git init --quiet && git add --all", shell=True, cwd=self.project, check=True)

    def write(self, name, text):
        (self.project / name).parent.mkdir(parents=True, exist_ok=True)
        (self.project / name).write_text(text)

    def start(self, *arguments, **variables):
        return subprocess.Popen(
            ["bash", "run", *arguments],
            cwd=self.project,
            env=os.environ | variables | {"XDG_CACHE_HOME": str(self.home / "cache")},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run_checks(self, *arguments, status=0, **variables):
        """Returns the names of the checks that ran, and keeps the output."""
        with self.start(*arguments, **variables) as process:
            self.output = process.stdout.read()
        self.assertEqual(process.returncode, status, self.output)
        return [line.split()[-1] for line in self.output.splitlines() if " | ran " in line]

    def test_unchanged_tree_runs_only_the_check_without_inputs(self):
        self.assertEqual(self.run_checks(), ALL)
        self.write("src/target/Main.class", "build output")
        self.assertEqual(self.run_checks(), ["always"])
        self.assertIn("code: passed earlier with the same inputs", self.output)

    def test_another_clone_uses_the_records(self):
        self.run_checks()
        self.project = shutil.copytree(self.project, self.home / "clone", copy_function=shutil.copy)
        self.assertEqual(self.run_checks(), ["always"])

    def test_each_kind_of_change_repeats_the_checks_that_read_the_folder(self):
        self.run_checks()
        page = self.project / "docs/index.md"
        changes = {
            "line ending": lambda: page.write_bytes(b"# Manual\r\n"),
            "mode": lambda: page.chmod(0o755),
            "untracked file": lambda: self.write("docs/-größe 客户.md", ""),
            "rename": lambda: page.rename(page.with_name("start.md")),
            "deletion": page.with_name("start.md").unlink,
        }
        for kind, change in changes.items():
            with self.subTest(kind):
                change()
                self.assertEqual(self.run_checks(), ["always", "pages", "lint"])

    def test_unclaimed_file_repeats_every_check(self):
        self.run_checks()
        self.write("docs2/file", "")
        self.assertEqual(self.run_checks(), ALL)

    def test_other_programs_repeat_every_check(self):
        self.run_checks()
        self.assertEqual(self.run_checks(PROGRAMS="a newer JDK"), ALL)

    def test_failure_is_reported_at_once_and_only_the_failure_is_repeated(self):
        self.assertEqual(self.run_checks(ON_code="exit 3", status=1), ALL)
        self.assertLess(self.output.index("code: FAILED with exit code 3"), self.output.index("ran pages"))
        self.assertEqual(self.run_checks(), ["always", "code"])

    def test_summary_repeats_a_failed_test_or_a_maven_error(self):
        for error in ("FAILED: OrderTest#größe", "[ERROR] Order.java:[1,1] cannot find symbol"):
            with self.subTest(error):
                self.run_checks("code", "pages", ON_code=f"seq 500; echo '{error}'; seq 500; false", status=1)
                summary = self.output.partition("== Skipped")[2]
                self.assertIn(f"== Failure of code\n{error}\n1\n", summary)
                self.assertNotIn("\n500\n", summary)
                self.assertNotIn("Failure of pages", summary)

    def test_summary_repeats_the_end_of_any_other_failure(self):
        self.run_checks(ON_code="seq 500; false", status=1)
        summary = self.output.partition("== Failure of code\n")[2]
        self.assertIn("\n499\n500\n", summary)
        self.assertNotIn("\n400\n", summary)

    def test_failure_removes_an_earlier_pass(self):
        self.run_checks()
        self.assertEqual(self.run_checks("--all", ON_code="false", status=1), ALL)
        self.assertEqual(self.run_checks(), ["always", "code"])

    def test_change_during_a_check_records_neither_version(self):
        self.run_checks("code", ON_code="touch src/New.java")
        self.assertEqual(self.run_checks("code"), ["code"])
        (self.project / "src/New.java").unlink()
        self.assertEqual(self.run_checks("code"), ["code"])

    def test_reverted_change_during_a_check_is_not_recorded(self):
        self.run_checks("code", ON_code="echo >src/Main.java && git checkout --quiet src")
        self.assertEqual(self.run_checks("code"), ["code"])

    def test_second_run_in_a_clone_is_rejected(self):
        self.run_checks("code", ON_code="bash run pages", status=1)
        self.assertIn("another run is using this clone", self.output)

    def test_leftover_process_ends_with_the_run(self):
        self.run_checks("code", ON_code="exec 5>../held && flock 5 && { sleep 600 & }")
        subprocess.run(["flock", "--nonblock", self.home / "held", "true"], check=True)

    def test_interrupted_run_continues_with_the_interrupted_check(self):
        with self.start(ON_pages="sleep 600") as process:
            next(line for line in process.stdout if "ran pages" in line)
            process.terminate()
            process.communicate(timeout=60)
        self.assertNotEqual(process.returncode, 0)
        self.assertEqual(self.run_checks(), ["always", "pages", "lint"])

    def test_killed_queue_fails_its_remaining_checks(self):
        self.run_checks(ON_pages="kill -KILL 0", status=1)
        self.assertIn("checks: 2 passed, 2 failed", self.output)

    def test_check_in_two_queues_runs_once(self):
        self.assertCountEqual(self.run_checks("--all", QUEUES="2"), ALL)

    def test_skips_are_recorded_and_listed_again(self):
        self.run_checks(ON_code="echo SKIPPED: no browser")
        self.assertEqual(self.run_checks("--fail-on-skip", status=1), ["always"])
        self.assertIn("== Skipped\ncode: no browser\n", self.output)

    def test_inapplicable_case_is_listed_but_fails_nothing(self):
        self.run_checks("--fail-on-skip", ON_code="echo SKIPPED: locks: not applicable to H2")
        self.assertIn("== Skipped\ncode: locks: not applicable to H2\n", self.output)

    def test_names_select_checks(self):
        self.assertEqual(self.run_checks("lint", "code"), ["code", "lint"])
        self.assertRegex(self.output, r"code: passed in \d+ s \(CPU: ")

    def test_unknown_name_runs_nothing_and_lists_the_names(self):
        self.assertEqual(self.run_checks("code", "größe", status=2), [])
        self.assertIn("unknown name 'größe'; expected one of: always code pages lint", self.output)
