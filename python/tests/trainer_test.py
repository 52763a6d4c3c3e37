"""The callback, with a real Trainer and a pool on loopback."""

import json
import os
import shutil
import sqlite3
from contextlib import closing

import pytest
import tiny
import torch
import transformers

import muster
from muster.trainer import MusterCallback
from tests.support.waiting import eventually

KEY = "eval_text/bits_per_byte"


class Logger(transformers.TrainerCallback):
    """Like the loggers of transformers, it reads the step from the state and closes when training ends."""

    def __init__(self):
        self.scores, self.is_open = {}, True

    def on_log(self, args, state, control, logs, **_):
        if self.is_open and KEY in logs:
            self.scores[state.global_step] = logs[KEY]

    def on_train_end(self, *_, **__):
        self.is_open = False


class AtStep(transformers.TrainerCallback):
    def __init__(self, step, action):
        self.step, self.action = step, action

    def on_step_end(self, args, state, control, **_):
        if state.global_step == self.step:
            self.action()


def make_trainer(folder, steps=6, kept=1, **options):
    """Saves every second step, and keeps only the last `kept` checkpoints."""
    text = "one two three four five"
    (folder / "text.jsonl").write_text(json.dumps({"text": text}) + "\n")
    ids, logger = tiny.tokenizer().encode(text), Logger()
    schedule = {
        "max_steps": steps,
        "save_steps": 2,
        "save_total_limit": kept,
        "logging_steps": 1,
        "learning_rate": 0.01,
    }
    trainer = transformers.Trainer(
        tiny.model("llama"),
        transformers.TrainingArguments(str(folder / "run"), use_cpu=True, report_to=[], **schedule),
        train_dataset=[{"input_ids": ids, "labels": ids}] * 8,
        processing_class=tiny.tokenizer(),
        callbacks=[logger],
    )
    callback = MusterCallback(trainer, folder / "text.jsonl", redundancy=1, **options)
    trainer.add_callback(callback)
    return trainer, callback, logger


@pytest.mark.parametrize(("device", "used"), [(None, "cpu"), ("auto", "cpu"), ("cuda:1", "cuda:1")])
def test_a_local_evaluation_takes_a_gpu_only_if_it_is_named(device, used, tmp_path, monkeypatch):
    trainer, callback, _ = make_trainer(tmp_path, local=True, device=device)
    assert callback._options["device"] == device
    monkeypatch.setattr(transformers.TrainingArguments, "device", torch.device("cuda", 0))
    assert MusterCallback(trainer, "tinyMMLU", local=True, device=device)._options["device"] == used


def test_deleted_checkpoints_are_logged_at_their_steps_once_the_pool_is_up(loopback, tmp_path, caplog):
    trainer, callback, logger = make_trainer(tmp_path, share_weights=True)

    def start_pool():
        assert not (tmp_path / "run/checkpoint-2").exists()
        eventually(lambda: "waiting for the pool" in caplog.text, "no warning")
        loopback.start_pool([[]])

    trainer.add_callback(AtStep(3, lambda: shutil.copytree(tmp_path / "run/checkpoint-2", tmp_path / "copy")))
    trainer.add_callback(AtStep(5, start_pool))
    trainer.train()
    assert list(logger.scores) == list(callback.results) == [2, 4, 6], callback.errors
    assert logger.scores[2] > logger.scores[4] > logger.scores[6]
    direct = muster.run(tmp_path / "copy", tmp_path / "text.jsonl", redundancy=1)
    assert logger.scores[2] == direct["text"]["bits_per_byte"].value
    history = trainer.state.log_history
    assert {entry["step"]: entry[KEY] for entry in history if KEY in entry} == logger.scores
    assert "train_loss" in history[-1]
    assert os.listdir(tmp_path / "run") == ["checkpoint-6"]
    assert "/run/checkpoint-4" in loopback.muster("jobs").stdout
    assert f"pretrained={tmp_path}/run/checkpoint-2," in str(callback.results[2])
    assert "/_muster/" not in loopback.muster("jobs", "--json").stdout + repr(vars(callback.results[2]))


def test_pool_that_is_down_costs_bounded_disk_and_resuming_catches_up(loopback, tmp_path):
    trainer, callback, _ = make_trainer(tmp_path, steps=8, max_kept=1, final_wait=None)
    trainer.train()
    assert sorted(callback.errors) == [2, 4, 6, 8]
    kept = sorted(int(path.name.split("-")[1]) for path in tmp_path.glob("run/_muster/run/*"))
    assert len(kept) == 2 and kept[1] == 8
    assert not list(tmp_path.glob("run/_muster/**/optimizer.pt"))
    loopback.start_pool([[]])
    trainer, _, logger = make_trainer(tmp_path, steps=10)
    trainer.train(resume_from_checkpoint=True)
    assert list(logger.scores) == [*kept, 10]


def test_jobs_name_the_real_checkpoints_and_a_crash_loses_no_score(loopback, tmp_path):
    loopback.start_pool([[]])
    trainer, callback, _ = make_trainer(tmp_path, kept=None)

    def has_score():
        callback.on_step_end(trainer.args, trainer.state, trainer.control)
        return 2 in callback.results

    def crash():
        eventually(has_score, "no score")
        raise KeyboardInterrupt

    trainer.add_callback(AtStep(4, crash))
    with pytest.raises(KeyboardInterrupt):
        trainer.train()
    assert f"pretrained={tmp_path}/run/checkpoint-2," in str(callback.results[2])
    trainer, _, logger = make_trainer(tmp_path, steps=4, kept=None)
    trainer.train(resume_from_checkpoint=True)
    assert list(logger.scores) == [4]
    saved = json.loads((tmp_path / "run/checkpoint-4/trainer_state.json").read_text())["log_history"]
    for history in (trainer.state.log_history, saved):
        assert [entry["step"] for entry in history if KEY in entry] == [2, 4]
    with closing(sqlite3.connect(os.path.join(loopback.server.state, "server.db"))) as database:
        assert database.execute("SELECT COUNT(*) FROM experiment_runs GROUP BY experiment").fetchall() == [(2,)]


def test_eval_on_start_adds_the_untrained_model_as_step_0(loopback, tmp_path):
    loopback.start_pool([[]])
    trainer, callback, logger = make_trainer(tmp_path, steps=2)
    trainer.args.eval_on_start = True
    trainer.save_model(tmp_path / "untrained")
    trainer.train()
    assert list(logger.scores) == [0, 2], callback.errors
    direct = muster.run(tmp_path / "untrained", tmp_path / "text.jsonl", redundancy=1)
    assert logger.scores[0] == direct["text"]["bits_per_byte"].value > logger.scores[2]
    assert f"pretrained={tmp_path}/run/checkpoint-0," in str(callback.results[0])
    assert os.listdir(tmp_path / "run") == ["checkpoint-2"]
    trainer, _, logger = make_trainer(tmp_path, steps=4)
    trainer.args.eval_on_start = True
    trainer.train(resume_from_checkpoint=True)
    assert list(logger.scores) == [4]


@pytest.mark.parametrize("has_data", [False, True])
def test_the_trainers_own_evaluation_on_start_runs_if_it_has_data(has_data, loopback, tmp_path):
    trainer, callback, _ = make_trainer(tmp_path, steps=2, final_wait=0)
    trainer.args.eval_on_start, trainer.eval_dataset = True, trainer.train_dataset if has_data else None
    trainer.train()
    assert list(callback.errors) == [0, 2]  # No pool is running.
    assert any("eval_loss" in entry for entry in trainer.state.log_history) == has_data
    assert torch.load(tmp_path / "run/checkpoint-2/training_args.bin", weights_only=False).eval_on_start


def test_step_0_of_an_earlier_training_is_not_evaluated(loopback, tmp_path):
    (tmp_path / "run/_muster/run/checkpoint-0").mkdir(parents=True)
    trainer, callback, _ = make_trainer(tmp_path, steps=2, final_wait=0)
    trainer.train()
    assert list(callback.errors) == [2]


def test_final_wait_ends_a_wait_for_machines(loopback, tmp_path):
    loopback.start_pool([["--role", "storage"]])
    trainer, callback, _ = make_trainer(tmp_path, steps=2, final_wait=0.5)
    trainer.train()
    assert "_muster/run" in str(callback.errors[2])


def test_failed_evaluation_is_reported_during_training(loopback, tmp_path, monkeypatch):
    def refuse(*_):
        raise PermissionError

    monkeypatch.setattr(os, "link", refuse)
    trainer, callback, _ = make_trainer(tmp_path, steps=4, limit=-1)

    def has_error():
        callback.on_step_end(trainer.args, trainer.state, trainer.control)
        return callback.errors

    trainer.add_callback(AtStep(3, lambda: eventually(has_error, "no error")))
    trainer.train()
    assert [type(error) for error in callback.errors.values()] == [muster.UsageError] * 2
    assert [entry["step"] for entry in trainer.state.log_history if "loss" in entry] == [1, 2, 3, 4]


def test_other_ranks_do_nothing(loopback, tmp_path, monkeypatch):
    monkeypatch.setattr(transformers.Trainer, "is_world_process_zero", lambda _: False)
    trainer, callback, _ = make_trainer(tmp_path, steps=2)
    trainer.train()
    assert (callback.errors, os.listdir(tmp_path / "run")) == ({}, ["checkpoint-2"])


def test_misspelt_option_is_refused_before_training(loopback, tmp_path):
    with pytest.raises(muster.UsageError, match="share_weight;"):
        make_trainer(tmp_path, share_weight=True)
