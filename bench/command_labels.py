"""Invented support messages for the case `labels` of command.py, as a CSV file and as an equal task of lm-eval."""

import csv
import json
import random
from pathlib import Path

TASK = "labels"
ROWS = 200
TOKEN_LIMIT = 16  # The longest label has 7 of SmolLM2's tokens.

# What muster asks about a file with the columns `text` and `label`.
_MESSAGE = "Classify the text with one of these labels: {labels}. Reply with the label only.\n\nText: {text}\nLabel:"

# A label is one of the 11 subjects with one of the 7 intents.
_SUBJECTS = (
    "bank transfer",
    "cash deposit",
    "cheque book",
    "credit card",
    "debit card",
    "direct debit",
    "mortgage",
    "overdraft",
    "personal loan",
    "savings account",
    "standing order",
)
_INTENTS = {
    "cancel_{}": ("I no longer want my {}.", "How do I put a stop to the {}?"),
    "change_{}": ("The details of my {} need updating.", "Can I still edit the {}?"),
    "request_{}": ("I would like to arrange a new {}.", "What do you need from me for a first {}?"),
    "{}_declined": ("Why was my {} turned down?", "The app says that you refused the {}."),
    "{}_delayed": ("I am still waiting for my {}.", "Should the {} really take this long?"),
    "{}_fee": ("What does the {} cost?", "I was charged extra for my {}."),
    "{}_limit": ("Is there a maximum for my {}?", "The cap on the {} is too low for me."),
}
_OPENINGS = ("", "", "Hello. ", "Quick question. ", "Good morning. ", "Sorry to bother you. ")
_ENDINGS = ("", "", " Thanks.", " Please help.", " It is rather urgent.", " I asked at the branch last week.")


def rows() -> list[tuple[str, str]]:
    """Different texts, each with its label. Every label has two or three."""
    choices = random.Random(0)
    labels = [(subject, intent) for subject in _SUBJECTS for intent in _INTENTS]
    choices.shuffle(labels)
    found: dict[str, str] = {}
    while len(found) < ROWS:
        subject, intent = labels[len(found) % len(labels)]
        text = choices.choice(_OPENINGS) + choices.choice(_INTENTS[intent]).format(subject) + choices.choice(_ENDINGS)
        found[text] = intent.format(subject.replace(" ", "_"))
    return list(found.items())


def write_task(folder: Path) -> Path:
    """Returns the CSV file. lm-eval finds its task with `--include_path FOLDER`."""
    folder.mkdir(exist_ok=True)
    path, table = folder / f"{TASK}.csv", rows()
    with path.open("w", newline="") as file:
        csv.writer(file).writerows([("text", "label"), *table])
    task = {
        "task": TASK,
        "dataset_path": "csv",
        "dataset_kwargs": {"data_files": {"test": str(path)}},
        "test_split": "test",
        "output_type": "generate_until",
        "doc_to_text": _MESSAGE.format(labels=", ".join(sorted({label for _, label in table})), text="{{text}}"),
        "doc_to_target": "label",
        # With a chat template, muster gives a file no stop strings, and strips a text before it compares it.
        "generation_kwargs": {"until": [], "do_sample": False},
        "metric_list": [{"metric": "exact_match", "regexes_to_ignore": [r"^\s+", r"\s+$"]}],
    }
    (folder / f"{TASK}.yaml").write_text(json.dumps(task))  # JSON is YAML.
    return path
