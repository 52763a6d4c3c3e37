"""What became of single items: kept by the server, told by the website, compared by `muster compare`."""
import json
import math
import os
import shutil
import unittest
import urllib.parse

from tests.support.evaluation import gold, items, score
from tests.support.programs import NEOX
from tests.support.test_cases import PagesTest

RIGHT, DISAGREED, BELOW, TIE, ALONE, SETTLED = 1, 2, 4, 8, 16, 32
MAIN_METRICS = {"tinyMMLU": "acc", "tinyHellaswag": "acc_norm_raw"}
TASKS = tuple(MAIN_METRICS)


def mark(character):
    return ord(character) - ord("0")


def exact_p(only_a, only_b):
    """McNemar's exact test, two-sided: a fair coin for each item on which one alone is right."""
    differ = only_a + only_b
    if differ == 0:
        return 1.0
    tail = sum(math.comb(differ, k) for k in range(min(only_a, only_b) + 1)) / 2**differ
    return min(1.0, 2 * tail)


class Items(PagesTest):
    def start_all(self):
        self.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]] * 2)
        self.open_website()
        self.read_as_member()

    def job(self, model, limit, *more, tasks=TASKS):
        done = self.run_job("--tasks", ",".join(tasks), "--limit", str(limit), *more, model=model)[-1]
        return done["results"], f"/jobs/{done['results']['muster']['job']}/runs/{done['results']['muster']['run']}"

    def another_model(self):
        """As quick as the first, and of another opinion."""
        folder = self.path("another-neox")
        shutil.copytree(NEOX, folder)
        with open(os.path.join(folder, "config.json"), "r+", encoding="utf-8") as file:
            config = json.load(file)
            file.seek(0)
            json.dump({**config, "use_parallel_residual": False}, file)
            file.truncate()
        return folder

    def marks(self, run, task):
        return [mark(one) for one in self.tell(f"{run}/marks?task={task}")["marks"]]

    def test_they_are_those_of_the_table_and_of_the_engine_and_stay(self):
        self.start_all()
        limit = 6
        results, run = self.job(NEOX, limit)
        for task in TASKS:
            self.assert_as_in_the_table(run, task, results["results"][task], limit)
            self.assert_as_the_engine_says(run, task, limit)
        detail = self.tell(run)
        self.assertEqual({one["task"]: one["counts"]["settled"] for one in detail["task_details"]},
                         dict.fromkeys(TASKS, limit))
        self.assert_filters(run)
        results["config"]["model_args"] = f"pretrained=./{os.path.basename(NEOX)},dtype=float32"  # As strangers are told.
        results["model_name"], results["model_name_sanitized"] = (lead + os.path.basename(NEOX) for lead in ("./", ".__"))
        self.assertEqual(json.loads(self.ask(f"/api/v1{run}/files/results.json")[1]), results)
        self.assert_samples_of_the_command_line(run, limit)
        cite = self.tell(f"{run}/cite")
        self.assertIn(detail["task_details"][0]["digest"][:16], cite["text"])
        before = {path: self.ask("/api/v1" + run + path) for path in ("/marks?task=tinyMMLU", "/items/tinyMMLU/3")}
        for worker in self.workers:
            worker.kill()
            shutil.rmtree(worker.state)
        for path, said in before.items():
            self.assertEqual(self.ask("/api/v1" + run + path), said, "the records are gone")

    def assert_as_in_the_table(self, run, task, values, limit):
        """To the last digit."""
        marks = self.marks(run, task)
        self.assertEqual(len(marks), limit)
        self.assertTrue(all(one & SETTLED for one in marks))
        self.assertEqual(sum(one & RIGHT for one in marks) / limit, values[f"{MAIN_METRICS[task]},none"])
        listed = self.tell(f"{run}/items/{task}")
        self.assertEqual([one["number"] for one in listed["items"]], list(range(limit)))
        self.assertEqual([one["right"] for one in listed["items"]], [bool(one & RIGHT) for one in marks])
        self.assertEqual([one["right"] for one in listed["items"]], [one["chosen"] == one["gold"] for one in listed["items"]])
        each = [self.tell(f"{run}/items/{task}/{number}") for number in range(limit)]
        lines = [json.loads(line) for line in self.ask(f"/api/v1{run}/files/samples/{task}.jsonl")[1].splitlines()]
        self.assertEqual([line["doc_id"] for line in lines], list(range(limit)))
        self.assertEqual(sum(line["acc"] for line in lines) / limit, values["acc,none"])
        self.assertEqual([[float(said[0]) for said in line["filtered_resps"]] for line in lines],
                         [[choice["loglikelihood"] for choice in item["choices"]] for item in each])
        for metric in ("acc", "acc_norm_raw"):
            of_items = [next(one["value"] for one in item["metrics"] if one["metric"] == metric) for item in each]
            self.assertEqual(sum(of_items) / limit, values[f"{metric},none"])

    def assert_samples_of_the_command_line(self, run, limit):
        """The run that is there already, as `muster run` writes it."""
        folder = self.path("samples")
        self.run_job("--tasks", ",".join(TASKS), "--limit", str(limit), "--output_path", folder, "--log_samples", model=NEOX)
        names = sorted(os.listdir(os.path.join(folder, os.listdir(folder)[0])))
        self.assertEqual([name.rsplit("_", 1)[0] for name in names],
                         ["results", "samples_tinyHellaswag", "samples_tinyMMLU"])
        self.assertEqual(len({name.rsplit("_", 1)[1].split(".json")[0] for name in names}), 1, "one time for all")
        for name in names[1:]:
            with open(os.path.join(folder, os.listdir(folder)[0], name), encoding="utf-8") as file:
                task = name.split("_")[1]
                self.assertEqual(file.read(), self.ask(f"/api/v1{run}/files/samples/{task}.jsonl")[1])

    def assert_as_the_engine_says(self, run, task, limit):
        asked, right = items(task, limit), gold(task, limit)
        alone = iter(score(NEOX, [(context, one) for context, choices in asked for one in choices]))
        for number, (context, choices) in enumerate(asked):
            item = self.tell(f"{run}/items/{task}/{number}?whole=true")
            self.assertEqual(item["prompt"], context)
            self.assertEqual([one["text"] for one in item["choices"]], choices)
            self.assertEqual([one["gold"] for one in item["choices"]], [i == right[number] for i in range(len(choices))])
            for choice in item["choices"]:
                said = next(alone)
                allowed = 1e-4 * (1 + choice["tokens"])
                self.assertAlmostEqual(choice["loglikelihood"], said["loglikelihood"], delta=allowed)
            self.assertGreaterEqual(item["vote_count"]["agree"], 2)
            self.assertEqual(item["votes"][0]["verdict"], "value")
            self.assertEqual(item["votes"][0]["loglikelihoods"], [one["loglikelihood"] for one in item["choices"]])
            self.assertEqual(len({vote["machine"] for vote in item["votes"]}), len(item["votes"]))

    def assert_filters(self, run):
        marks = self.marks(run, "tinyMMLU")
        wrong = [number for number, one in enumerate(marks) if not one & RIGHT]
        found, cursor = [], ""
        while cursor is not None:
            page = self.tell(f"{run}/items/tinyMMLU?only=wrong&limit=2" + (f"&cursor={cursor}" if cursor else ""))
            self.assertEqual(page["matching"], len(wrong))
            found += [one["number"] for one in page["items"]]
            cursor = page["next"]
        self.assertEqual(found, wrong)
        self.assertEqual(self.tell(f"{run}/items/tinyMMLU?from=4")["items"][0]["number"], 4)
        question = self.tell(f"{run}/items/tinyMMLU/2")["prompt"].split("\n\n")[-1][:30].upper()
        page = self.tell(f"{run}/items/tinyMMLU?q=" + urllib.parse.quote(question))
        self.assertIn(2, [one["number"] for one in page["items"]])
        self.assertEqual(self.ask(f"/api/v1{run}/items/tinyMMLU?only=wrong&from=1")[0], 400)
        self.assertEqual(self.ask(f"/api/v1{run}/items/tinyMMLU/6")[0], 404)
        self.assertEqual(self.ask(f"/api/v1{run}/items/mmlu")[0], 404)
        self.assertEqual(self.ask(f"/api/v1{run}/marks?task=mmlu")[0], 404)

    def test_two_runs_are_compared_on_the_same_items(self):
        self.start_all()
        self.another = self.another_model()
        first, run_a = self.job(NEOX, 8)
        second, run_b = self.job(self.another, 8)
        a, b = (f"{one['muster']['job']}.{one['muster']['run']}" for one in (first, second))
        compared = json.loads(self.muster("compare", a[:10], b, "--json").stdout)
        self.assertEqual([one["task"] for one in compared["tasks"]], list(TASKS))
        self.assertTrue(any(one["difference"] for one in compared["tasks"]), "there is something to compare")
        p_values = []
        for one in compared["tasks"]:
            counts = self.counts(run_a, run_b, one["task"], 8)
            self.assertEqual(one["counts"], counts)
            self.assertTrue(one["same_items"])
            self.assertAlmostEqual(one["p"], exact_p(counts["only_a"], counts["only_b"]), places=12)
            self.assertEqual(one["difference"], (counts["only_b"] - counts["only_a"]) / 8)
            p_values.append(one["p"])
            page = self.tell(f"/compare?a={a}&b={b}&task={one['task']}")
            self.assertEqual((page["counts"], page["p"], page["common"]), (counts, one["p"], 8))
            self.assertEqual((page["p_adjusted"], page["sentence"]), (one["p_adjusted"], one["sentence"]))
            self.assertEqual(len(self.tell(f"/compare?a={a}&b={b}&task={one['task']}&only=both_wrong")["items"]),
                             counts["both_wrong"])
        smaller = min(p_values)  # Holm's correction of two.
        self.assertAlmostEqual(min(one["p_adjusted"] for one in compared["tasks"]), min(1, 2 * smaller), places=12)
        printed = self.muster("compare", a, b, "--task", "tinyMMLU", "--verbose").stdout
        self.assertIn("tinyMMLU: On the same 8 items, ", printed)
        self.assert_what_is_not_the_same(a, b, run_a)

    def counts(self, run_a, run_b, task, common):
        pairs = list(zip(self.marks(run_a, task)[:common], self.marks(run_b, task)[:common], strict=True))
        who = [(one & RIGHT, other & RIGHT) for one, other in pairs]
        return {"both_right": who.count((1, 1)), "only_a": who.count((1, 0)), "only_b": who.count((0, 1)),
                "both_wrong": who.count((0, 0))}

    def assert_what_is_not_the_same(self, a, b, run_a):
        """A beginning of the same items is compared; what is not the same, or not there, is said."""
        shorter, run_c = self.job(self.another, 5, tasks=TASKS[:1])
        c = f"{shorter['muster']['job']}.{shorter['muster']['run']}"
        one, = json.loads(self.muster("compare", a, c, "--json").stdout)["tasks"]
        self.assertEqual((one["same_items"], one["common"], one["items_a"], one["items_b"]), (False, 5, 8, 5))
        self.assertEqual(one["counts"], self.counts(run_a, run_c, "tinyMMLU", 5))
        page = self.tell(f"/compare?a={a}&b={c}")
        self.assertEqual((page["common"], page["counts"]), (5, one["counts"]))
        self.assertEqual({job["job"] for job in self.tell(f"/jobs?shares={a}")["items"]}, {b[:16], c[:16]})
        self.assert_fails(self.muster("compare", a, c, "--task", "tinyHellaswag"), 1, "did not both run tinyHellaswag")
        self.assert_fails(self.muster("compare", a, "ffffffff"), 78, "no job 'ffffffff' is in this pool")
        self.assertEqual(self.muster("compare", a, b + ".x").returncode, 2)


if __name__ == "__main__":
    unittest.main()
