"""`muster score FILE` and an import read lm-eval's other layouts of samples alike."""

import json
import unittest
from typing import Any

from tests.served.support import ServedTest


def line_of(doc_id: int, *texts: str, prompt: Any = None, **more: Any) -> dict[str, Any]:
    arguments = {"gen_args_0": {"arg_0": prompt or f"Question {doc_id}", "arg_1": {"until": []}}}
    line = {"doc_id": doc_id, "doc": {"id": doc_id}, "target": "7", "arguments": arguments, "resps": [texts]}
    return line | {"exact_match": float(texts[0] == "7")} | more


class SamplesLayouts(ServedTest):
    def outputs(self, lines: list[dict[str, Any]], *flags: str) -> list[str]:
        """Of the file, of its import, and of the kept run."""
        (self.folder / "samples_t.jsonl").write_text("".join(json.dumps(line) + "\n" for line in lines))
        sources = (["samples_t.jsonl"], ["samples_t.jsonl", "--name", "kept"], ["kept", "--local"])
        return [self.muster("score", *source, *flags).stdout for source in sources]

    def test_01_lines_without_a_filter_count_once(self) -> None:
        lines = [line_of(number, "8" if number else "7") for number in range(10)]
        for output in self.outputs(lines + [line | {"doc_id": float(line["doc_id"])} for line in lines]):
            self.assertRegex(output, r"0\.1000\|± *\|0\.1000\| *10\|")

    def test_02_the_padding_of_several_processes_is_left_out(self) -> None:
        lines = [line_of(0, "7", filter="none"), line_of(2, "8", filter="none"), line_of(1, "8", "7", filter="none")]
        for output in self.outputs(lines):
            self.assertRegex(output, r"0\.3333\|± *\|0\.3333\| *3\|")

    def test_03_a_chat_is_shown_as_the_users_message(self) -> None:
        chat = [json.dumps([{"role": "system", "content": "Be brief."}, {"role": "user", "content": "Which één?"}])]
        for output in self.outputs([line_of(0, "8", prompt=chat)], "--show", "misses"):
            self.assertIn("question: Which één?\n", output)

    def test_04_misses_that_look_cut_get_a_note(self) -> None:
        lines = [line_of(number, "We add 1 to it. " * 50 + "Then 3 times") for number in range(4)]
        for output in self.outputs(lines):
            self.assertIn("4 of 4 misses look cut", output)


if __name__ == "__main__":
    unittest.main()
