"""A test's pool with the real lm-eval child, a tiny chat model on a fake Hub, and invented rows."""

import json
import subprocess
from pathlib import Path
from typing import Any

from .byte_model import write_byte_model
from .programs import ROOT, WITH_LM_EVAL
from .test_cases import HubPoolTest

LM_EVAL_PYTHON = Path(WITH_LM_EVAL["MUSTER_LM_EVAL"]).with_name("python")
SUMS = [
    {"question": f"What is {total - n} + {n}?", "answer": f"Add {n}.\n#### {total}"}
    for n, total in enumerate((18, 3, 18, 3, 18, 7))
]
GSM8K = {"openai/gsm8k/main/train": SUMS, "openai/gsm8k/main/test": SUMS[:4]}
_TEMPLATE = (
    "{% for m in messages %}### {{ m.role }}\n{{ m.content }}\n{% endfor %}"
    "{% if add_generation_prompt %}### assistant\n{% endif %}"
)
_WRITE_PARQUET = """
import json, pathlib, sys, pyarrow.parquet
for name, rows in json.load(sys.stdin).items():
    path = pathlib.Path(sys.argv[1], name + ".parquet")
    path.parent.mkdir(parents=True, exist_ok=True)
    pyarrow.parquet.write_table(pyarrow.Table.from_pylist(rows), path)
"""


class ChatPoolTest(HubPoolTest):
    def setUp(self) -> None:
        super().setUp()
        self.data = Path(self.path("data"))
        self.data.mkdir()
        self.env |= WITH_LM_EVAL | {
            "HF_HUB_CACHE": self.path("hub"),
            "MUSTER_DATA_DIR": str(self.data),
            "NLTK_DATA": str(self.data),
            "XDG_CACHE_HOME": str(ROOT / "build/cache"),  # It keeps lm-eval's task index between tests.
        }

    def publish_model(self, name: str) -> None:
        folder = Path(write_byte_model(Path(self.path("model")), context=4096))
        (folder / "chat_template.jinja").write_text(_TEMPLATE)
        self.hub.others[name] = {path.name: path.read_bytes() for path in sorted(folder.iterdir())}

    def write_splits(self, splits: dict[str, list[Any]]) -> None:
        """Fills the data folder. Each key is a Parquet file's path without the extension."""
        subprocess.run([LM_EVAL_PYTHON, "-c", _WRITE_PARQUET, self.data], input=json.dumps(splits).encode(), check=True)
