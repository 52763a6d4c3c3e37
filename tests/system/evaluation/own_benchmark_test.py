"""A user's benchmark files, from the command line through a pool (docs/reference/benchmark-files.md)."""
# ctest: LABELS needs.torch

import csv
import glob
import json
import math
import os
import random
import subprocess
import unittest

from tests.support.programs import MODELS, WITH_TRANSFORMERS
from tests.support.test_cases import PoolTest

PYTHIA = os.path.join(MODELS, "pythia-14m")
PYTHON = os.path.join(os.path.dirname(MODELS), "deps/transformers/bin/python")
QUIZ = [
    {"context": "One, two, three,", "choices": ["four", "café"], "gold": 0},
    {"context": "The United States of", "choices": ["Rain", "Tables", "America"], "gold": 2},
    {"context": "Thank you very", "choices": ["much", "green"], "gold": 1},
    {"context": "She drank a cup of", "choices": ["it", "freshly brewed coffee"], "gold": 1},
]
TEXTS = ["The quick brown fox jumps over the lazy dog.", 'A "café",\nand a second line']
PROMPTS = ["1, 2, 3, 4, 5,", "a b a b a b a", "The United States of"]

# The oracle uses transformers alone. It also writes the Parquet file, to save a second start.
ORACLE = """
import gc; gc.disable()  # Imports take twice as long with it.
import json, sys, pyarrow, pyarrow.parquet, torch, transformers
path, parquet, quiz, texts, prompts = json.loads(sys.argv[1])
pyarrow.parquet.write_table(pyarrow.Table.from_pylist(quiz), parquet)
tokenizer = transformers.AutoTokenizer.from_pretrained(path)
model = transformers.AutoModelForCausalLM.from_pretrained(path, dtype=torch.float64)
torch.set_grad_enabled(False)
def score(ids, skipped):
    rows = model(torch.tensor([ids])).logits[0].log_softmax(-1)
    return sum(rows[i - 1, ids[i]].item() for i in range(skipped, len(ids)))
def continued(ids):
    for _ in range(3):
        ids = ids + [model(torch.tensor([ids])).logits[0, -1].argmax().item()]
    return tokenizer.decode(ids[-3:], clean_up_tokenization_spaces=False)
encode = tokenizer.encode
print(json.dumps([
    [[score(encode(q["context"] + " " + c), len(encode(q["context"]))) for c in q["choices"]] for q in quiz],
    sum(score([tokenizer.eos_token_id] + encode(text), 1) for text in texts),
    [continued(encode(prompt)) for prompt in prompts]]))
"""


class OwnBenchmark(PoolTest):
    def write_csv(self, name, rows, encoding="utf-8", delimiter=","):
        with open(self.path(name), "w", encoding=encoding, newline="") as file:
            csv.writer(file, delimiter=delimiter).writerows(rows)
        return self.path(name)

    def requests(self, *arguments):
        done = self.muster("requests", *arguments)
        self.assertEqual(done.returncode, 0, done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def samples(self, task):
        (path,) = glob.glob(self.path("out", "*", f"samples_{task}_*.jsonl"))
        with open(path, encoding="utf-8") as lines:
            return [json.loads(line) for line in lines]

    def test_the_three_types_give_the_numbers_of_transformers(self):
        parquet = self.path("quiz.parquet")
        command = [PYTHON, "-c", ORACLE, json.dumps([PYTHIA, parquet, QUIZ, TEXTS, PROMPTS])]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as oracle:
            self.start_pool(
                [["--role", "storage"]] * 2 + [["--role", "compute", "--engine", "transformers"]], env=WITH_TRANSFORMERS
            )
            scores, text_score, generated = json.load(oracle.stdout)
        targets = [text.strip() for text in generated[:2]] + ["something else"]
        sequences = self.write(
            "sequences.jsonl",
            "".join(
                json.dumps({"question": prompt, "answer": target}) + "\n"
                for prompt, target in zip(PROMPTS, targets, strict=True)
            ),
        )
        texts = self.write_csv("texts.tsv", [["id", "Text"], *enumerate(TEXTS)], "utf-16", "\t")

        flags = ("--redundancy", "1", "--gen_kwargs", "max_gen_toks=3", "--apply_chat_template", "false")
        results = self.run_job(
            "--tasks",
            f"{parquet},{sequences},{texts}",
            *flags,
            "--output_path",
            self.path("out"),
            "--log_samples",
            model=PYTHIA,
        )[-1]["results"]["results"]

        def accuracy(length):
            picks = [
                max(range(len(row)), key=lambda i, row=row, item=item: row[i] / length(item["choices"][i]))
                for item, row in zip(QUIZ, scores, strict=True)
            ]
            return sum(pick == item["gold"] for pick, item in zip(picks, QUIZ, strict=True)) / len(QUIZ)

        self.assertNotEqual(accuracy(lambda _: 1), accuracy(len))
        self.assertEqual(results["quiz"]["acc,none"], accuracy(lambda _: 1))
        self.assertEqual(results["quiz"]["acc_norm,none"], accuracy(len))
        self.assertEqual([sample["doc"] for sample in self.samples("quiz")], QUIZ)
        self.assertAlmostEqual(results["sequences"]["exact_match,none"], 2 / 3)
        self.assertEqual([sample["filtered_resps"][0] for sample in self.samples("sequences")], generated)
        words, size = sum(len(text.split()) for text in TEXTS), sum(len(text.encode()) for text in TEXTS)
        self.assertAlmostEqual(math.log(results["texts"]["word_perplexity,none"]), -text_score / words, delta=0.01)
        self.assertAlmostEqual(results["texts"]["bits_per_byte,none"], -text_score / size / math.log(2), delta=0.01)

        # The same questions, as a spreadsheet saves them, are the same job.
        rows = [
            [number, item["context"], *(item["choices"] + [""])[:3], "ABC"[item["gold"]]]
            for number, item in enumerate(QUIZ)
        ]
        sheet = self.write_csv(
            "quiz.csv", [["My quiz"], [], ["", "Question", "A", "B", "C", "Answer"], *rows], "cp1252", ";"
        )
        runs = [
            self.run_job("--tasks", path, "--redundancy", "1", "--limit", "3", model=PYTHIA)
            for path in (parquet, sheet)
        ]
        self.assertEqual(runs[0][0]["job"], runs[1][0]["job"])
        self.assertEqual(runs[1][-1]["results"]["n-samples"]["quiz"], {"original": 4, "effective": 3})

    def test_requests_follow_the_task_file_and_the_flags(self):
        path = self.write_csv("sums.csv", [["sum", "answer"], ["1+1", "2"], ["2+2", "4"]])
        self.write_csv("examples.csv", [["sum", "answer"], *([f"{n}+0", n] for n in range(30))])
        self.write(
            "sums.csv.task.json", json.dumps({"prompt": "{sum} =", "fewshot_file": "examples.csv", "until": ["."]})
        )
        examples = "".join(f"{n}+0 = {n}\n\n" for n in random.Random(7).sample(range(30), 2))
        self.assertEqual(
            self.requests(path, "--num_fewshot", "2", "--seed", "7", "--limit", "1", "--gen_kwargs", "max_gen_toks=4"),
            [{"context": examples + "1+1 =", "until": ["."], "max_gen_toks": 4}],
        )
        self.assertEqual(self.requests(path, "--prompt", r"{sum}\n")[1]["context"], "2+2\n")
        self.assertEqual(self.requests(self.write("texts.jsonl", '{"text": "a b"}')), [{"text": "a b"}])

    def test_a_bad_file_is_refused_without_a_server(self):
        def run(*arguments):
            return self.muster("run", "--llm_name", PYTHIA, "--tasks", *arguments)

        path = self.write("quiz.csv", "context,A,B,C,gold\nq,x,y,z,1\n")
        self.assert_fails(run(path), 78, "quiz.csv: line 2, column 'gold'", "--gold_format index1")
        self.assertEqual(len(self.requests(path, "--gold_format", "index1")), 3)
        self.assert_fails(run(f"{path},tinyMMLU"), 78, "quiz.csv: line 2")
        self.assert_fails(run("tinyMMLU", "--gold_format", "text"), 2, "only to a benchmark file")
        self.assert_fails(run(path, "--samples", "x"), 78, "lm-eval cannot read a benchmark file")
        self.assert_fails(run(self.path("absent.csv")), 78, "absent.csv")
        self.assert_fails(run(self.write("quiz.xlsx", "PK\3\4")), 78, "CSV UTF-8")
        self.write("quiz.task.json", '{"gold_fromat": "index0"}')
        self.assert_fails(run(path), 78, "quiz.task.json", "did you mean 'gold_format'")
        large = self.write("large.csv", "")
        os.truncate(large, 1 << 30)
        self.assert_fails(run(large), 78, "1073741824", "268435456")


if __name__ == "__main__":
    unittest.main()
