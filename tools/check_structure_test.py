"""Run by ./dev lint."""

import unittest

from check_structure import findings_in


class StructureTest(unittest.TestCase):
    def test_a_folder_may_have_30_modules(self):
        sources = {f"src/a/m{i}.{suffix}": "" for i in range(30) for suffix in ("h", "cc")}
        self.assertEqual(findings_in(sources), [])
        self.assertIn("src/a: 31 modules", findings_in(sources | {"src/a/more.h": ""})[0])

    def test_cycles_in_each_language(self):
        for sources in (
            {"src/a/x.h": '#include "a/b/y.h"', "src/a/b/y.h": '#include "c/z.h"', "src/c/z.h": '#include "a/x.h"'},
            {"site/src/a/x.ts": "import { y } from './b/y.ts';", "site/src/a/b/y.ts": "await import('../x.ts');"},
            {"python/a/x.py": "from a.b import y", "python/a/b/y.py": "from a.x import name"},
        ):
            with self.subTest(sources):
                (finding,) = findings_in(sources)
                self.assertIn("depend on each other", finding)
                self.assertEqual(findings_in(sources | {next(iter(sources)): ""}), [])

    def test_only_compat_knows_phrases_and_releases(self):
        by_text = ('e.message.find("busy")', 'row.reason() == "busy"', "reason.starts_with(phrase)", 'reason == "busy"')
        for line in (*by_text, "hello.release() >= 2"):
            with self.subTest(line):
                self.assertEqual(len(findings_in({"src/cli/x.cc": line})), 1)
                self.assertEqual(findings_in({"src/compat/x.cc": line}), [])


if __name__ == "__main__":
    unittest.main()
