"""--tasks muster_chat through a pool, on invented rows, with two scripted models whose thinking ends differently."""
# ctest: LABELS needs.torch

import json
import unittest
from pathlib import Path

from tests.support.byte_model import write_byte_model
from tests.support.chat_pool import ChatPoolTest
from tests.support.test_cases import PagesTest

WRONG = {f"Incorrect Answer {n}": f"wrong {n}" for n in (1, 2, 3)}
NO_COMMA = {"instruction_id_list": ["punctuation:no_comma"], "kwargs": [{"unused": None}]}
# Only AIME 2024 has its published size, which a rank requires.
ROWS = {
    "Maxwell-Jia/AIME_2024/train": [{"Problem": f"Sum {n}?", "Answer": 7 if n % 3 else 8} for n in range(30)],
    "math-ai/aime25/test": [{"problem": f"Sum {n}?", "answer": "7"} for n in range(2)],
    "HuggingFaceH4/MATH-500/default/test": [
        {"problem": f"Sum {n}?", "solution": r"It is $\boxed{\frac{14}{2}}$."} for n in range(2)
    ],
    "Idavidrein/gpqa/gpqa_diamond/train": [
        {"Question": f"Which {n}?", "Correct Answer": "right", **WRONG} for n in range(4)
    ],
    "TIGER-Lab/MMLU-Pro/test": [
        {"question": "Which?", "options": ["no", "nor this", "right"], "answer": "C"},
        {"question": "Endless?", "options": ["no", "yes"], "answer": "B"},
    ],
    "google/IFEval/train": [{"key": n, "prompt": f"Greet {n}.", **NO_COMMA} for n in range(2)],
}
ANSWERS = {"Sum": r"\boxed{7}", "Greet": "Hello"} | {f"{letter}. right": f"Answer: {letter}" for letter in "ABCD"}
TEMPLATE = "{# OPENING END #}{% for m in messages %}### {{ m.role }}\n{{ m.content }}\n{% endfor %}### assistant\n"


class ChatSet(ChatPoolTest, PagesTest):
    def run_thinker(self, name: str, opening: str, end: str, sampling: dict[str, float]) -> dict:
        folder = Path(write_byte_model(Path(self.path(name)), context=4096))
        (folder / "chat_template.jinja").write_text(TEMPLATE.replace("OPENING", opening).replace("END", end))
        (folder / "generation_config.json").write_text(json.dumps({"eos_token_id": 256, **sampling}))
        self.hub.others[f"lab/{name}"] = {path.name: path.read_bytes() for path in sorted(folder.iterdir())}
        # The texts do not show the opening of Magistral's format, which is a special token.
        thought = opening.removeprefix("[THINK]") + "Well, Answer: B"
        replies = {key: f"{thought}{end}{answer}" for key, answer in ANSWERS.items()} | {"Endless": f"{thought} ..."}
        self.write("replies.json", json.dumps(replies))
        return self.run_job("--tasks", "muster_chat", model=f"lab/{name}", env=self.env)[-1]

    def test_two_markers_need_no_flag_and_share_a_column(self) -> None:
        self.write_splits(ROWS)
        self.start_stand_in_pool("scripted_engine")
        first = self.run_thinker("first", "<think>", "</think>", {"temperature": 0.6, "top_k": 20, "top_p": 0.95})
        second = self.run_thinker("second", "[THINK]", "[/THINK]", {})
        for done in (first, second):
            self.assertFalse(done["results"]["muster"]["uploaded"])
            for task, metric, value in (
                ("muster_gpqa_diamond", "muster_acc_avg@4,letter", 1),
                ("muster_aime24", "muster_acc_avg@16,math", 2 / 3),
                ("muster_aime25", "muster_acc_avg@16,math", 1),
                ("muster_math500", "muster_acc,math", 1),
                ("muster_mmlu_pro", "muster_acc,letter", 0.5),
                ("muster_ifeval", "prompt_level_strict_acc,none", 1),
            ):
                self.assertAlmostEqual(done["results"]["results"][task][metric], value, msg=done["table"])
            self.assertIn("muster_mmlu_pro: 1 of 2 generated texts reached the token limit", done["table"])
            self.assertIn("4 for muster_gpqa_diamond; 16 for muster_aime24, muster_aime25.\n", done["table"])
        self.assertIn("Sampling: temperature=0.6, top_k=20, top_p=0.95 (the model's own).", first["table"])
        self.assertIn("Sampling: temperature=1, top_k=50 (transformers' default", second["table"])
        self.assertIn("Thinking: on.", first["table"])
        self.assertRegex(second["table"], r"Token limit: 32768 .*\[/THINK\]")

        self.open_website()
        self.read_as_member()
        (column,) = self.tell("/leaderboard?task=muster_aime24&by=main")["columns"]
        self.assertRegex(column["metric"], "^exact_match")
        board = self.tell("/leaderboard?task=muster_aime24")
        self.assertEqual([column["metric"] for column in board["columns"]], ["muster_acc_avg@16"])
        ranked = [row["model"]["name"] for row in board["items"] if row["rank"]]
        self.assertCountEqual(ranked, ["lab/first", "lab/second"])

    def test_a_template_that_reads_the_date_is_reported_before_any_answer(self) -> None:
        self.write_splits(ROWS)
        self.start_pool([["--role", "storage"]], env=self.env)
        self.publish_model("lab/dated")
        self.hub.others["lab/dated"]["chat_template.jinja"] = b"{{ strftime_now('%d') }}" + TEMPLATE.encode()
        run = self.begin_run("--llm_name", "lab/dated", "--tasks", "muster_aime25", env=self.env)
        run.wait_for("the chat template reads the date.*strftime_now")


if __name__ == "__main__":
    unittest.main()
