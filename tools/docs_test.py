"""tools/cli_reference.py and tools/check_docs.py, on a small tree with stand-in programs."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOOLS = Path(__file__).resolve().parent
DOCS = "docs"  # Not spelled out in paths, so that check_docs.py does not take them for references to real pages.

PAGE = """# Commands

`HF_HOME`

<!-- BEGIN GENERATED REFERENCE -->
<!-- END GENERATED REFERENCE -->

The end.
"""

MUSTER = """#!/bin/sh
case "$*" in
  --help) printf 'Usage: %s [OPTIONS] SUBCOMMAND\n\nFor users:\n  run    Run\n\nFor operators:\n  token  Tokens\n' $0;;
  'run --help') printf 'Usage: run\n\nOptions:\n  -h,--help  Help\n  --limit N  Unlike\n             --other\n';;
  'token --help') printf 'Usage: token SUBCOMMAND\n\nSubcommands:\n  ls, list  List\n\nExample:\n  muster token ls\n';;
  'token ls --help') printf 'Usage: ls\n\nOptions:\n  --all  All\n';;
  *) exit 2;;
esac
"""
ENGINE = "#!/bin/sh\nprintf 'Usage: muster-engine\n\nOptions:\n  --model DIR  Model\n'\n"


class Tree(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = Path(directory.name)
        subprocess.run(["git", "init", "-q", self.root], check=True)
        self.page = self.write(f"{DOCS}/reference/cli.md", PAGE)
        self.write("bin/muster", MUSTER).chmod(0o755)
        self.write("bin/muster-engine", ENGINE).chmod(0o755)

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def tool(self, name, *arguments):
        return subprocess.run([sys.executable, TOOLS / name, *arguments], capture_output=True, text=True, check=False)

    def generate(self, *arguments):
        return self.tool("cli_reference.py", "--bin", self.root / "bin", "--page", self.page, *arguments)


class Reference(Tree):
    def test_lists_every_command_and_keeps_the_rest_of_the_page(self):
        self.assertEqual(self.generate().returncode, 0)
        text = self.page.read_text()
        self.assertEqual(
            [line[4:] for line in text.splitlines() if line.startswith("### ")],
            ["muster", "muster run", "muster token", "muster token ls", "muster-engine"],
        )
        self.assertTrue(text.startswith("# Commands\n") and text.endswith("The end.\n"))
        self.assertNotIn(str(self.root), text)

    def test_describes_a_single_shared_flag_again(self):
        self.write("bin/muster", MUSTER.replace("-h,--help  Help", "--all  All"))
        self.generate()
        self.assertEqual(self.page.read_text().count("--all  All"), 2)

    def test_describes_a_long_shared_flag_once(self):
        row = "--all  " + "word " * 10 + "end"
        self.write("bin/muster", MUSTER.replace("--all  All", row).replace("-h,--help  Help", row))
        self.generate()
        text = self.page.read_text()
        self.assertEqual(text.count(row), 1)
        self.assertIn("  As for 'muster run': --all\n", text)

    def test_refers_directly_to_many_shared_flags_and_omits_examples(self):
        rows = "--all  All\n  --ip  Host\n  --port  Port"
        self.write("bin/muster", MUSTER.replace("--all  All", rows).replace("-h,--help  Help", rows))
        self.write("bin/muster-engine", ENGINE.replace("--model DIR  Model", rows))
        self.generate()
        text = self.page.read_text()
        self.assertEqual(text.count("--all  All"), 1)
        self.assertEqual(text.count("\n\n  As for 'muster run': --all, --ip, --port\n```"), 2)
        self.assertIn("Subcommands:\n  ls|list\n```", text)

    def test_check_fails_when_a_help_text_changes_and_writes_nothing(self):
        self.generate()
        self.assertEqual(self.generate("--check").returncode, 0)
        before = self.page.read_text()
        self.write("bin/muster", MUSTER.replace("--all", "--every"))
        done = self.generate("--check")
        self.assertEqual(done.returncode, 1)
        self.assertIn("+  --every", done.stdout)
        self.assertEqual(self.page.read_text(), before)

    def test_a_missing_program_leaves_the_page_unchanged(self):
        (self.root / "bin/muster-engine").unlink()
        done = self.generate()
        self.assertEqual(done.returncode, 2)
        self.assertIn("cannot run", done.stderr)
        self.assertEqual(self.page.read_text(), PAGE)

    def test_a_page_without_markers_is_refused(self):
        self.page.write_text("# Commands\n")
        self.assertEqual(self.generate().returncode, 2)
        self.assertEqual(self.page.read_text(), "# Commands\n")


class Checks(Tree):
    def expect(self, name, cases):
        """Writes one case per paragraph, and expects exactly the given findings at their lines."""
        self.generate()
        text, expected = "", []
        for case, problem in cases:
            line = text.count("\n") + 1
            expected += [f"{name}:{line}: {problem}"] if problem else []
            text += case + "\n\n"
        self.write(name, text)
        done = self.tool("check_docs.py", "--root", self.root)
        self.assertEqual(done.stdout.splitlines(), expected or ["links, flags, variables: nothing found"], done.stderr)
        self.assertEqual(done.returncode, 1 if expected else 0)

    def test_a_correct_tree_passes(self):
        self.expect("README.md", [(f"[Commands]({DOCS}/reference/cli.md#muster-run): `muster run --limit 1`", None)])

    def test_an_empty_reference_is_an_error(self):
        done = self.tool("check_docs.py", "--root", self.root)
        self.assertEqual(done.returncode, 2)
        self.assertIn("no command reference", done.stderr)

    def test_links(self):
        self.expect(f"{DOCS}/reference/a.md", [
            ("# The `first`, heading\n\n# Twice\n\n# Twice", None),
            ("[a](#the-first-heading) [b](#twice-1) [c](cli.md#commands) [d](../..) [e](https://example.org)", None),
            ("`[code](gone.md)`\n\n    [code](gone.md)\n\n```\n# Comment\n[code](gone.md)\n```", None),
            ("[a](gone.md)", "broken link: gone.md"),
            ("![a](gone.png)", "broken link: gone.png"),
            ("[label]: gone.md", "broken link: gone.md"),
            ("[a](cli.md#gone)", "no such heading: cli.md#gone"),
            ("[a](#twice-2)", "no such heading: #twice-2"),
            ("[a](#comment)", "no such heading: #comment"),
        ])

    def test_references_from_source_files(self):
        self.expect("src/a.proto", [
            (f"// See {DOCS}/reference/cli.md and https://example.org/{DOCS}/other.md.", None),
            (f"// See {DOCS}/internals/gone.md.", f"no such page: {DOCS}/internals/gone.md"),
            (f'"see {DOCS}/reference/cli.md#commands"', None),
            (f'"see {DOCS}/reference/cli.md#gone"', f"no such heading: {DOCS}/reference/cli.md#gone"),
        ])

    def test_the_index_lists_every_page_but_the_internals(self) -> None:
        self.write(f"{DOCS}/guides/new.md", "# New")
        self.write(f"{DOCS}/internals/other.md", "# Other")
        self.expect(f"{DOCS}/README.md", [("[Commands](reference/cli.md)", "the index lacks guides/new.md")])

    def test_flags(self):
        self.expect("README.md", [
            ("    muster run --limit=1 --help | grep --count x  # --anything", None),
            ("    kubectl create secret generic muster --from-literal=a=b", None),
            ("`--all`, `--model DIR` and grep's `--count`", None),
            ("    muster run --all", "'muster run' has no flag --all"),
            ("    muster run --other", "'muster run' has no flag --other"),
            ("    A=b build/bin/muster run \\\n      --gone", "'muster run' has no flag --gone"),
            ("Type `muster token ls\n--gone`.", "'muster token ls' has no flag --gone"),
            ("    docker exec --tty x sh -c 'muster run --gone'", "'muster run' has no flag --gone"),
            ("    docker run --rm muster-worker:0.10.0 run --gone", "'muster run' has no flag --gone"),
            ("`muster-engine --limit`", "'muster-engine' has no flag --limit"),
            ("`muster token gone`", "'muster token' has no command 'gone'"),
            ("Pass `--gone 1`.", "no command has the flag --gone"),
        ])

    def test_shared_flags_are_described_once_and_still_checked(self) -> None:
        shared = "".join(f"  --shared_{i}  Meaning {i}.\n" for i in range(12))
        program = MUSTER.replace("  --limit", shared + "  --limit")
        self.write("bin/muster", program.replace("  --all", shared + "  --limit N  Its own meaning\n  --all"))
        self.expect("README.md", [
            ("    muster token ls --shared_0 --shared_11 --all --help", None),
            ("    muster-engine --shared_0", "'muster-engine' has no flag --shared_0"),
        ])
        text = self.page.read_text()
        self.assertEqual(text.count("Meaning 0."), 1)
        self.assertIn("As for 'muster run': --shared_0, ", text)
        self.assertIn("Its own meaning", text)

    def test_the_flags_of_sim_are_only_named_and_still_checked(self) -> None:
        self.write("bin/muster", MUSTER.replace("run", "sim"))
        self.expect("README.md", [
            ("    muster sim --limit 1", None),
            ("    muster sim --other", "'muster sim' has no flag --other"),
        ])
        self.assertNotIn("Unlike", self.page.read_text())

    def test_variables(self):
        self.write("src/a_test.cc", 'getenv("ONLY_IN_A_TEST")')
        missing = f"environment variable {{}} is not in {DOCS}/reference/cli.md".format
        self.expect("src/a.cc", [
            ('std::getenv("HF_HOME");', None),
            ('std::getenv("HOME");', missing("HOME")),
            ('option->envname("ONE");', missing("ONE")),
            ('first_of({"HF_HOME",\n "two"});', missing("two")),
            ('constexpr char kName[] = "MUSTER_THREE";', missing("MUSTER_THREE")),
            ('os.environ.get("FOUR", "default")', missing("FOUR")),
            ('os.environ["WRITTEN"] = os.environ["FIVE"]', missing("FIVE")),
        ])


if __name__ == "__main__":
    unittest.main()
