"""Where lm-eval's child runs and what its failures cost, and --repeats and thinking through a real pool."""

import json
import re
import shutil
import unittest
from pathlib import Path

from tests.faults.models import Model
from tests.support import stand_in_lm_eval
from tests.support.programs import DATASETS
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

CHILD = {"MUSTER_LM_EVAL": stand_in_lm_eval.PROGRAM}
AS_TYPED = ("--apply_chat_template", "false")
SAMPLING = ("--gen_kwargs", "do_sample=True,temperature=0.6,max_gen_toks=3")


class ChatRuns(PoolTest):
    reuse = True

    def begin(self, **env):
        self.model = self.path("model")
        Model("gpt_neox").write(self.model)
        self.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]] * 2, env=env)

    def done(self, *flags, env=None):
        return self.run_job(*flags, model=self.model, env=env)[-1]

    def attempt(self, *flags, env=None):
        return self.muster("run", "--llm_name", self.model, *flags, env=env)

    def test_a_coordinator_scores_stock_tasks_without_secrets_or_the_researchers_paths(self):
        self.begin(**CHILD, DATABASE_PASSWORD="secret", NLTK_ALLOW_PROXIED_URLOPEN="0", MUSTER_DATA_DIR=DATASETS)
        results = self.done("--tasks", "quiz,arc_easy", "--limit", "2")["results"]
        self.assertEqual(list(results["results"]), ["arc_easy", "quiz"])
        self.assertEqual(results["results"]["quiz"]["acc,none"], 0.5)
        self.assertFalse(results["muster"]["uploaded"])
        seen = json.dumps(results["configs"]["quiz"])
        self.assertIn("PATH", seen)
        self.assertIn("NLTK_ALLOW_PROXIED_URLOPEN", seen)
        # The coordinator sets this one itself, so that the child finds the program.
        self.assertEqual(re.findall(r"MUSTER_\w*", seen), ["MUSTER_BIN"])
        for hidden in ("DATABASE_PASSWORD", self.model):
            self.assertNotIn(hidden, seen)

    def test_each_task_gets_its_own_shots_and_reuses_a_run_of_it_alone(self):
        self.begin(**CHILD, MUSTER_DATA_DIR=DATASETS)
        Path(file := self.path("sums.csv")).write_text("question,A,B,answer\n1+1=,2,3,A\n1+2=,2,3,B\n0+2=,2,3,A\n")
        alone = self.done("--tasks", "boolq", "-L", "1", "-f", "1")["results"]["muster"]["job"]
        self.assertEqual(self.done("--tasks", "boolq", "-L", "1", "-f", "boolq=1")["results"]["muster"]["job"], alone)
        done = self.done("--tasks", f"boolq,mmlu_anatomy,quiz,{file}", "-L", "1", "-f", f"boolq=1,quiz=3,{file}=2,0")
        self.assertEqual([done["results"]["n-shot"][task] for task in ("boolq", "mmlu_anatomy", "sums")], [1, 0, 2])
        self.assertEqual(done["results"]["configs"]["quiz"]["request"]["task_fewshot"], {"quiz": 3})
        self.assertIn("num_fewshot: boolq=1,quiz=3,0", done["table"])
        self.assertIn("reused", done["table"])
        self.assert_fails(self.attempt("--tasks", "hellaswag,mmlu", "-f", "10"), 78, "hellaswag=10,mmlu=5")
        self.assertIn("names 'mmlu', which", self.attempt("--tasks", "boolq", "-f", "mmlu=1").stderr)

    def test_the_client_builds_tasks_with_metadata(self):
        self.begin(**CHILD)
        flags = ("--limit", "1", "--metadata", "max_seq_lengths=[1,2]")
        results = self.done("--tasks", "quiz", *flags, env=CHILD)["results"]
        self.assertTrue(results["muster"]["uploaded"])
        self.assertEqual(results["configs"]["quiz"]["max_seq_lengths"], [1, 2])
        self.assertIn("--metadata has no effect", self.attempt("--tasks", "tinyMMLU", *flags, "--detach").stderr)

    def test_a_repeated_command_scores_again_what_an_earlier_edition_has_scored(self):
        Path(self.path("older")).touch()
        self.begin(**CHILD, NLTK_DATA=self.folder)
        first = self.done("--tasks", "quiz")["results"]["muster"]
        Path(self.path("older")).unlink()
        for _ in range(2):
            again = self.done("--tasks", "quiz")["results"]["muster"]
            self.assertEqual((again["job"], again["run"], again["reused"]), (first["job"], 2, first["samples"]))
        summary = self.muster("results", f"{first['job']}.1", f"{first['job']}.2").stdout
        self.assertIn("scored before muster 0.4", summary)
        self.assertIn("not comparable", summary)

    def test_lm_eval_gets_all_four_seeds(self):
        self.begin(**CHILD)
        request = self.done("--tasks", "quiz", "--seed", "1,2,3,4")["results"]["configs"]["quiz"]["request"]
        self.assertEqual([request[f"{use}_seed"] for use in ("python", "numpy", "sampling", "fewshot")], [1, 2, 3, 4])

    def test_the_client_scores_what_the_coordinator_must_not(self):
        self.begin(**CHILD)
        for flags in (["unsafe"], ["unsafe", "--apply_chat_template"], ["quiz", "--include_path", self.folder]):
            self.assert_fails(self.attempt("--tasks", *flags), 78, "./dev install", "[lm-eval]")
            results = self.done("--tasks", *flags, "--repeats", "2", *SAMPLING, env=CHILD)["results"]
            self.assertTrue(results["muster"]["uploaded"])
            self.assertEqual(results["results"][flags[0]]["acc_pass@2,none"], 0.5)
            later = self.muster("results", results["muster"]["job"], "--json").stdout
            self.assertEqual(json.loads(later)["results"]["results"], results["results"])

    def test_a_detached_job_is_scored_on_request(self):
        self.begin()
        job = self.attempt("--tasks", "quiz", "--detach", env=CHILD).stdout.strip()
        self.assertIn("--score_locally", self.muster("results", job, "--wait", env=CHILD).stderr)
        self.assert_fails(self.muster("results", job, "--score_locally"), 78, "[lm-eval]")
        self.assertIn("0.5000", self.muster("results", job, "--score_locally", env=CHILD).stdout)
        self.assertNotIn("--score_locally", self.muster("results", job).stderr)

    def test_without_lm_eval_an_unknown_name_starts_no_job(self):
        self.begin()
        done = self.attempt("--tasks", "tinyMMLU,pika")
        self.assert_fails(done, 78, "the closest built-in task is piqa", "coordinator does not have", "[lm-eval]")
        self.assertEqual(self.muster("jobs", "--json").stdout, "")

    def test_the_coordinator_outlives_a_child_that_crashes(self):
        self.begin(**CHILD)
        for step in ("resolve", "build", "score"):
            self.assert_fails(self.attempt("--tasks", f"{step}_crashes"), 1, f"step '{step}' failed", "MemoryError")
        local = self.attempt("--tasks", "score_crashes", "--score_locally", env=CHILD)
        self.assert_fails(local, 1, "keeps its answers")
        self.assertEqual(self.done("--tasks", "quiz")["state"], "done")

    def test_the_coordinator_ends_a_child_that_hangs_but_not_one_that_makes_progress(self):
        """A stall of the machine can make any step time out. Only that error lets a command be repeated."""
        self.begin(**CHILD, MUSTER_LM_EVAL_TIMEOUT="2")

        def timeout_of(task):
            done = self.attempt("--tasks", task)
            if done.returncode == 0:
                return ""
            self.assert_fails(done, 1, "made no progress for 2 s")
            return done.stderr

        eventually(lambda: "step 'score' failed" in timeout_of("score_hangs"), "the hanging step is not ended")
        eventually(lambda: not timeout_of("resolve_toils"), "a step that makes progress is ended")

    def test_more_repeats_compute_only_the_new_samples(self):
        self.begin(MUSTER_DATA_DIR=DATASETS)
        job = ("--tasks", "gsm8k", "--limit", "2", "--num_fewshot", "0", "--repeats")
        self.assert_fails(self.attempt(*job, "8"), 78, "do_sample=True")
        self.assertNotIn("reused", self.done(*job, "8", *SAMPLING)["table"])
        more = self.done(*job, "16", *SAMPLING)
        self.assertRegex(more["table"], r"16 of 32 \w+ were reused")
        for metric in ("avg@16", "pass@4", "maj@16"):
            self.assertIn(f"exact_match_{metric}_stderr,strict-match", more["results"]["results"]["gsm8k"])

    def test_the_table_names_the_marker_of_thinking_that_was_scored(self):
        self.begin()
        for end, marker in (("[THINK]", "[/THINK]"), ("<|start|>assistant", "<|channel|>final<|message|>")):
            Path(self.path("sums.jsonl")).write_text(json.dumps({"context": f"1+1={end}", "target": "2"}))
            self.assertIn(f"='{marker}'", self.done("--tasks", self.path("sums.jsonl"), *SAMPLING, *AS_TYPED)["table"])

    def test_the_table_counts_unfinished_thinking_and_names_an_unused_template(self):
        self.begin(MUSTER_DATA_DIR=DATASETS)
        Path(self.path("sums.csv")).write_text("context,target\n1+1=<think>,2\n")
        job = ("--tasks", self.path("sums.csv"), *SAMPLING, *AS_TYPED, "--model_args", "think_end_token=</think>")
        table = self.done(*job)["table"]
        self.assertRegex(table, "1 of 1 .*never finished thinking")
        self.assertNotIn("chat template", table)
        Path(self.model, "chat_template.jinja").write_text("{{ messages }}")
        self.assertIn("sent without the model's chat template", self.done(*job, "--force")["table"])
        benchmark = ("--tasks", "gsm8k", "--limit", "1", "--num_fewshot", "0", *SAMPLING)
        sweep = self.attempt("--llm_name", shutil.copytree(self.model, self.path("copy")), *benchmark)
        self.assertRegex(sweep.stdout, "\nwarning: the model has a chat template.*add --apply_chat_template")
        self.assertEqual(sweep.stdout.count("add --apply_chat_template"), 1)
        self.assertNotIn("without the model's", self.done(*job[:2], *SAMPLING, env=CHILD)["table"])


if __name__ == "__main__":
    unittest.main()
