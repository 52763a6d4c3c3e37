"""The callback. Its methods, and therefore all of the trainer's loggers, run on the training thread."""

import contextlib
import copy
import logging
import os
import re
from pathlib import Path
from typing import Any, Unpack

from transformers import Trainer, TrainerCallback, TrainerControl, TrainerState, TrainingArguments

from muster.api.errors import MusterError, UsageError
from muster.api.options import RunOptions, Tasks, run_arguments
from muster.api.program import find_program
from muster.api.results import Result
from muster.trainer import history
from muster.trainer.evaluator import Evaluator
from muster.trainer.snapshots import Snapshots

_log = logging.getLogger("muster")


class MusterCallback(TrainerCallback):  # type: ignore[misc]
    """Evaluates each saved checkpoint in the background, and logs "eval_TASK/METRIC" at the checkpoint's step.

        trainer.add_callback(MusterCallback(trainer, ["tinyMMLU"], share_weights=True))

    The options are those of `muster.run`. After the last step, training waits up to `final_wait` seconds for the
    remaining scores. At most `max_kept` checkpoints that the trainer has deleted are kept for evaluation.
    `results` and `errors` have the outcomes by step, on rank 0. No error of an evaluation stops the training.
    With the trainer's `eval_on_start`, the untrained model is evaluated too, as step 0. It needs no `eval_dataset`.
    With `local=True`, a training on GPUs is evaluated on the CPU unless `device` names a GPU.
    """

    def __init__(
        self,
        trainer: Trainer,
        tasks: Tasks = None,
        *,
        final_wait: float | None = 600,
        max_kept: int = 8,
        **options: Unpack[RunOptions],
    ) -> None:
        if not isinstance(trainer, Trainer):
            raise UsageError("pass the trainer first: trainer.add_callback(MusterCallback(trainer, tasks))")
        if max_kept < 1:
            raise UsageError("max_kept must be at least 1")
        # These mistakes should not wait for the first checkpoint.
        if unknown := options.keys() - RunOptions.__annotations__.keys():
            raise UsageError(f"unknown option {min(unknown)}; muster.RunOptions lists the options")
        run_arguments(".", tasks, options)
        if trainer.is_world_process_zero():
            find_program()
        # An engine takes the free memory of its cards, which the training may need at any later step.
        if options.get("local") and options.get("device") in (None, "auto") and trainer.args.device.type != "cpu":
            options["device"] = "cpu"
            if trainer.is_world_process_zero():
                _log.warning("muster: evaluating on the CPU; to use a spare GPU, pass device='cuda:N'")
        self.results: dict[int, Result] = {}
        self.errors: dict[int, Exception] = {}
        self._trainer = trainer
        self._tasks, self._options = tasks, options
        self._final_wait, self._max_kept = final_wait, max_kept
        self._snapshots = Snapshots(trainer.args.output_dir)
        self._evaluator: Evaluator | None = None
        self._pending: dict[int, float | None] = {}  # The epoch of each step that has no outcome yet.
        self._shown_notes: set[str] = set()
        self._hides_eval_on_start = False

    def on_train_begin(self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any) -> None:
        self._restore_eval_on_start(args)
        evaluates_start = args.eval_on_start and state.global_step == 0
        # The trainer starts its own evaluation next, also when it resumes, and that would fail without a data set.
        if args.eval_on_start and self._trainer.eval_dataset is None:
            args.eval_on_start, self._hides_eval_on_start = False, True
        if not state.is_world_process_zero:
            if evaluates_start:  # All ranks must take part in gathering sharded weights. Rank 0 reports errors.
                with contextlib.suppress(Exception):
                    self._save_model(Snapshots(args.output_dir).partial)
            return
        if any(isinstance(other, MusterCallback) for other in self._other_callbacks()):
            raise UsageError("the trainer has two MusterCallbacks; give all tasks to one, and remove the other")
        # Loggers close in on_train_end, so the last scores must come before that.
        self._trainer.callback_handler.callbacks = [self, *self._other_callbacks()]
        if self._evaluator is not None:  # The last training ended with an exception.
            self._evaluator.finish(0)
        self.results = {step: result for step, result in self.results.items() if step <= state.global_step}
        self.errors = {}
        self._snapshots = snapshots = Snapshots(args.output_dir)
        if state.global_step == 0:  # An earlier training may have begun with other weights.
            self.results = {}
            snapshots.remove(0)
        # The trainer must not delete a folder that a job reads.
        may_delete = (args.save_total_limit or 0) > 0

        def arguments(step: int) -> list[str]:
            is_kept = step > 0 and not may_delete and snapshots.checkpoint(step).is_dir()
            model = snapshots.checkpoint(step) if is_kept else snapshots.path(step)
            return run_arguments(model, self._tasks, self._options)

        self._evaluator = Evaluator(arguments, os.path.abspath(args.output_dir), is_resumed=state.global_step > 0)
        self._pending = {step: None for step in snapshots.steps() if step <= state.global_step}
        for step in self._pending:
            self._evaluator.add(step)
        # The last training may have crashed between saving this checkpoint and its snapshot.
        is_resumed = state.global_step > 0 and snapshots.checkpoint(state.global_step).is_dir()
        if is_resumed and not history.has_scores(state.log_history, state.global_step):
            self.on_save(args, state, control)
        if evaluates_start:
            self._evaluate_start(self._evaluator)

    def on_epoch_begin(self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any) -> None:
        self._restore_eval_on_start(args)

    def on_save(self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any) -> None:
        step = state.global_step
        if self._evaluator is None or step in self._pending or step in self.results:
            return
        self._pending[step] = state.epoch
        try:
            self._snapshots.take(step)
        except OSError as error:
            self._conclude(step, error)
            return
        self._evaluator.add(step)
        self._limit_disk_use(self._evaluator)

    def on_step_end(self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any) -> None:
        self._collect()

    def on_train_end(self, args: TrainingArguments, state: TrainerState, control: TrainerControl, **_: Any) -> None:
        self._restore_eval_on_start(args)
        if self._evaluator is None:
            return
        self._collect()
        if self._pending:
            _log.warning("muster: waiting for the scores of checkpoints %s", list(self._pending))
        self._evaluator.finish(self._final_wait)
        self._collect()
        self._evaluator = None
        self._snapshots.remove_empty_folders()
        if self._pending:
            advice = f"their files stay in {self._snapshots.folder}, where 'muster run' can evaluate them"
            error = MusterError(f"training ended before checkpoints {list(self._pending)} had scores; {advice}")
            self.errors |= dict.fromkeys(self._pending, error)
            _log.warning("muster: %s", error)

    def _restore_eval_on_start(self, args: TrainingArguments) -> None:
        if self._hides_eval_on_start:
            args.eval_on_start, self._hides_eval_on_start = True, False

    def _other_callbacks(self) -> list[TrainerCallback]:
        return [other for other in self._trainer.callback_handler.callbacks if other is not self]

    def _save_model(self, folder: Path) -> None:
        # Without the last argument, a trainer with push_to_hub would upload its output folder.
        self._trainer.save_model(str(folder), _internal_call=True)

    def _evaluate_start(self, evaluator: Evaluator) -> None:
        """The trainer saves no checkpoint of step 0."""
        self._pending[0] = 0
        try:
            self._snapshots.write(0, self._save_model)
        except Exception as error:  # On a full disk, safetensors raises an error of its own.
            self._conclude(0, error)
            return
        evaluator.add(0)

    def _limit_disk_use(self, evaluator: Evaluator) -> None:
        deleted = [step for step in self._pending if not self._snapshots.checkpoint(step).exists()]
        excess = len(deleted) - self._max_kept
        for step in deleted:
            if excess > 0 and evaluator.withdraw(step):
                excess -= 1
                reason = f"more than {self._max_kept} deleted checkpoints were waiting; raise max_kept"
                self._conclude(step, MusterError(reason))

    def _collect(self) -> None:
        while self._evaluator is not None and not self._evaluator.outcomes.empty():
            self._conclude(*self._evaluator.outcomes.get())

    def _conclude(self, step: int, outcome: Result | Exception) -> None:
        epoch = self._pending.pop(step)
        if isinstance(outcome, Result):
            self.results[step] = outcome
            self._log_scores(step, epoch, outcome)
        else:
            self.errors[step] = outcome
            _log.warning("muster: checkpoint %d was not evaluated: %s", step, outcome)
        self._snapshots.remove(step)

    def _save_scores(self, step: int, logs: history.Entry) -> None:
        for saved in self._snapshots.checkpoint_steps():
            if not step <= saved <= self._trainer.state.global_step:
                continue
            try:
                history.add_saved_scores(self._snapshots.checkpoint(saved), logs)
            except (OSError, ValueError) as error:
                _log.warning("muster: checkpoint %d will lack the scores of step %d: %s", saved, step, error)

    def _log_scores(self, step: int, epoch: float | None, result: Result) -> None:
        """Trainer.log would use the current step, and some subclasses synchronize the ranks in it."""
        warnings = result.warnings if len(self.results) == 1 else ()  # Later ones repeat them with other figures.
        for note in (*warnings, *result.notes):
            if note not in self._shown_notes:
                self._shown_notes.add(note)
                _log.warning("muster: %s", note)
        # MLflow refuses other characters, such as the comma before a filter.
        logs = {"eval_" + re.sub(r"[^\w./-]", "_", name): value for name, value in result.scores.items()}
        logs |= {"step": step} if epoch is None else {"epoch": epoch, "step": step}
        trainer = self._trainer
        history.add_scores(trainer.state.log_history, logs)
        self._save_scores(step, logs)
        state = copy.copy(trainer.state)
        state.global_step, state.epoch = step, state.epoch if epoch is None else epoch
        trainer.callback_handler.call_event("on_log", trainer.args, state, trainer.control, logs=logs)
