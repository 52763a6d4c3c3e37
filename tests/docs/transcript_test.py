"""The comparison of examples accepts shortened output, and nothing that muster did not print."""

import unittest

from tests.docs.transcript import Example, first_missing, shell_examples

OUTPUT = ["loading", "job 0123456789abcdef is done", "|acc    |0.5000|", "http://127.0.0.1:4000/" + "k" * 43 + "/"]


class Transcript(unittest.TestCase):
    def test_reads_only_console_blocks(self) -> None:
        page = "    $ no\n\n```console\n$ a \\\n  b\nout\n$ c\n```\n\n```json\n$ no\n```\n"
        self.assertEqual(shell_examples(page), [Example("a \\\n  b", ["out"]), Example("c", [])])
        self.assertEqual(shell_examples("```console terminal\n$ a\n```\n"), [Example("a", [], is_on_terminal=True)])

    def test_refuses_output_without_a_command(self) -> None:
        self.assertRaises(ValueError, shell_examples, "```console\nmuster run\n```\n")

    def test_accepts_omissions_and_other_ids(self) -> None:
        shown = ["job fedcba9876543210 is ...", "...", "", "|acc|0.5000|", "http://127.0.0.1:34091/KEY/"]
        self.assertIsNone(first_missing(shown, OUTPUT))

    def test_finds_a_wrong_partial_repeated_or_misplaced_line(self) -> None:
        for shown in (["|acc|0.5001|"], ["|acc|-0.5000|"], ["load"], ["loading"] * 2, ["|acc|0.5000|", "loading"]):
            self.assertEqual(first_missing(shown, OUTPUT), shown[-1])


if __name__ == "__main__":
    unittest.main()
