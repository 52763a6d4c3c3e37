"""A sweep of GGUF files shows what each one loses against the first."""

import json
import re
import unittest
from pathlib import Path
from xml.etree import ElementTree

import gguf

from tests.llama.models import BEGIN_TOKEN, quantize, write_model
from tests.support.programs import WITH_LLAMA, WITH_LM_EVAL
from tests.support.schemas import described
from tests.support.test_cases import PoolTest


class QuantizationCost(PoolTest):
    def setUp(self):
        super().setUp()
        self.environment |= WITH_LLAMA
        self.original = str(write_model(self.path("f32.gguf")))
        rows = [{"context": f"{n}{chr(65 + n)}", "choices": list("abcdefgh"), "gold": n % 8} for n in range(48)]
        Path(self.path("quiz.jsonl")).write_text("".join(json.dumps(row) + "\n" for row in rows))

    def test_a_pools_table_and_plot_agree_with_compare(self):
        self.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]] * 2, env=WITH_LLAMA)
        small = quantize(write_model(self.path("other.gguf"), seed=2), self.path("a<b&c.gguf"))
        models = ("--llm_name", self.original, str(small))
        done = self.muster("run", *models, "--tasks", self.path("quiz.jsonl"), "-o", self.path("out"))
        self.assert_fails(done, 0, "plot written to")
        self.assertNotIn("not only the weights", done.stderr)
        self.assertRegex(done.stdout, r"^quiz: acc_norm, 48 items\n\| *Run *\| *Model *\| *dtype *\| *Size")

        (plot,) = Path(self.path("out")).glob("summary_*.svg")
        summary = described("sweep_summary", json.loads(plot.with_suffix(".json").read_text()))
        base, row = summary["quantization"]["tasks"][0]["models"]
        (paired,) = json.loads(self.muster("compare", base["job"], row["job"], "--json").stdout)["tasks"]
        paired["flipped"] = (paired["counts"]["only_a"] + paired["counts"]["only_b"]) / 48
        self.assertGreater(paired["flipped"], 0)
        for key in ("difference", "low", "high", "flipped"):
            self.assertAlmostEqual(row[key], paired[key], msg=key)
        self.assertEqual((row["bytes"], row["dtype"]), (small.stat().st_size, "packed"))
        self.assertIn(f"|{row['low']:+.4f} to {row['high']:+.4f}|{row['flipped']:7.1%}|", done.stdout)
        self.assertTrue(any(text.endswith(small.name) for text in ElementTree.parse(plot).getroot().itertext()))

    def test_a_local_sweep_warns_of_another_tokenizer_and_survives_a_damaged_file(self):
        def edit(writer):
            writer.add_chat_template("{{ messages[0].content }}")
            writer.add_add_bos_token(True)

        write_model(self.original, edit=lambda writer: writer.add_add_bos_token(False))
        write_model(self.path("q-edited.gguf"), edit=edit)
        Path(self.path("q-cut.gguf")).write_bytes(b"GGUF")
        models = ("--llm_name", self.original, self.path("q-*.gguf"))
        done = self.muster("run", "--local", *models, "--tasks", self.path("quiz.jsonl"))
        self.assert_fails(done, 1, "also the chat template and the BOS token (added instead of not added)")
        self.assertRegex(done.stdout, r"q-edited\.gguf .*●")

    def test_other_token_ids_and_positions_are_named(self):
        def with_template(writer):
            writer.add_chat_template("<|begin|>{{ messages[0].content }}")

        def plain_marker(writer):
            with_template(writer)
            writer.kv_data[0]["tokenizer.ggml.token_type"].value[BEGIN_TOKEN] = gguf.TokenType.NORMAL

        def other_merge(writer):
            with_template(writer)
            writer.kv_data[0]["tokenizer.ggml.tokens"].value[-1] = "ab"
            writer.kv_data[0]["tokenizer.ggml.merges"].value[0] = "a b"

        write_model(self.original, edit=with_template)
        for name, edit in {
            "same": with_template,
            "marker": plain_marker,
            "merge": other_merge,
            "eos": lambda writer: (with_template(writer), writer.add_add_eos_token(True)),
            "rope": lambda writer: (with_template(writer), writer.add_rope_freq_base(5e5)),
        }.items():
            write_model(self.path(f"q-{name}.gguf"), edit=edit)
        quantize(self.path("q-same.gguf"), self.path("q-small.gguf"))
        Path(self.path("chat.csv")).write_text("question,answer\n<|begin|>ab?,c\n")
        self.environment |= WITH_LM_EVAL
        job = ("run", "--local", "--tasks", self.path("chat.csv"), "--gen_kwargs=max_gen_toks=2", "--llm_name")
        done = self.muster(*job, self.original, self.path("q-*.gguf"))
        warned = dict(re.findall(r"warning: (.*): not only the weights .*, but also (.*)\. That", done.stderr))
        self.assertEqual(
            {name.replace(self.path("q-"), ""): text for name, text in warned.items()},
            {
                "marker.gguf, merge.gguf": "the token ids of the same prompts",
                "eos.gguf": "the EOS token after each text (added instead of not added)",
                "rope.gguf": "the RoPE base (500000 instead of 10000)",
            },
        )
        self.assertIn("use more questions or --tasks kl_divergence", done.stdout)
        note = "does not mark <|begin|> of its chat template as special"
        self.assertIn(note, self.muster(*job, self.path("q-marker.gguf")).stdout)
        self.assertNotIn(note, self.muster(*job, self.original).stdout)

    def test_every_column_follows_the_shown_grading(self):
        other = str(write_model(self.path("other.gguf"), seed=2))
        Path(self.path("grade.py")).write_text("def check(response, target):\n    return True\n")
        Path(self.path("q.csv")).write_text("question,answer\na?,Oslo\nb?,Bern\n")
        job = ("--local", "--tasks", self.path("q.csv"), "--gen_kwargs=max_gen_toks=4", "--name=x")
        scorer = ("--scorer", self.path("grade.py:check"))
        for words in (("run", "--llm_name", self.original, other, *job, *scorer), ("results", "--local", "x")):
            summary = json.loads(self.muster(*words, "--json").stdout.splitlines()[-1])
            _, row = summary["quantization"]["tasks"][0]["models"]
            self.assertEqual([row[key] for key in ("score", "difference", "flipped", "changed")], [1, 0, 0, 1])
            self.assertAlmostEqual(row["high"], 0.66, places=2)

    def test_the_first_model_is_the_baseline_whatever_its_number_and_age(self):
        first, second = (str(write_model(self.path(f"m-Q{bits}_0.gguf"), seed=bits)) for bits in (8, 4))
        job = ("--local", "--tasks", self.path("quiz.jsonl"), "--limit", "8")
        self.assert_fails(self.muster("run", "--llm_name", second, *job), 0)
        for words in (("run", "--llm_name", first, second, *job, "--name", "x"), ("results", "--local", "x")):
            summary = json.loads(self.muster(*words, "--json").stdout.splitlines()[-1])
            base, row = summary["quantization"]["tasks"][0]["models"]
            self.assertIn("m-Q8_0.gguf", base["model"])
            self.assertEqual((base["difference"], row["difference"]), (None, row["score"] - base["score"]))


if __name__ == "__main__":
    unittest.main()
