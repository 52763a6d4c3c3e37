"""muster reads GGUF headers without llama.cpp. Its tables must agree with the library's."""

import ctypes
import json
import re
import struct
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.llama.models import SILENCE, write_model
from tests.support.programs import MUSTER, ROOT, WITH_LLAMA

VOCABULARY_SOURCE = (Path(ROOT) / "build/deps/llama-source/src/llama-vocab.cpp").read_text()
LLAMA = ctypes.CDLL(WITH_LLAMA["MUSTER_LLAMA_LIBRARY"] + "/libllama.so")


class ModelSettings(ctypes.Structure):
    _fields_ = (("opaque", ctypes.c_uint64 * 32),)


LLAMA.llama_log_set(SILENCE, None)
LLAMA.llama_model_default_params.restype = ModelSettings
LLAMA.llama_model_load_from_file.restype = LLAMA.llama_model_get_vocab.restype = ctypes.c_void_p
LLAMA.llama_vocab_is_eog.restype = LLAMA.llama_vocab_get_add_bos.restype = ctypes.c_bool


class Tables(unittest.TestCase):
    def setUp(self):
        self.path = Path(self.enterContext(tempfile.TemporaryDirectory())) / "model.gguf"

    def ours(self):
        request = json.dumps({"name": str(self.path.parent), "gguf_file": self.path.name, "is_directory": True})
        return json.loads(subprocess.run([MUSTER, "gguf-header", request], capture_output=True, check=False).stdout)

    def vocabulary(self, splitter="gpt-2", tokens=()):
        """Writes a model, and loads it in libllama."""

        def set_splitter(writer):
            del writer.kv_data[0]["tokenizer.ggml.pre"]
            writer.add_tokenizer_pre(splitter)

        write_model(self.path, layers=1, more_tokens=tokens, edit=set_splitter)
        model = ctypes.c_void_p(LLAMA.llama_model_load_from_file(bytes(self.path), LLAMA.llama_model_default_params()))
        self.assertTrue(model, splitter)
        self.addCleanup(LLAMA.llama_model_free, model)
        return ctypes.c_void_p(LLAMA.llama_model_get_vocab(model))

    def test_the_size_of_each_tensor_type(self):
        header = (Path(ROOT) / "build/deps/llama-source/ggml/include/ggml.h").read_text()
        count = int(re.search(r"GGML_TYPE_COUNT\s*= (\d+)", header)[1])
        for kind in filter(LLAMA.ggml_blck_size, range(count)):
            start = struct.pack("<4sIQQQ1sIQIQ", b"GGUF", 3, 1, 0, 1, b"w", 1, 256, kind, 0).ljust(64, b"\0")
            self.path.write_bytes(start)
            size = len(start) + LLAMA.ggml_row_size(kind, ctypes.c_int64(256))
            self.assertIn(f"it has 64 of {size} bytes", self.ours().get("message", ""), kind)

    def test_the_end_tokens(self):
        named = dict.fromkeys(re.findall(r't\.first == "([^"]+)"', VOCABULARY_SOURCE))
        # muster leaves out the tokens of filling in the middle, and </s> unless it is a control token.
        tokens = [token for token in named if token not in ("<|endoftext|>", "</s>")]
        of_harmony = ("<|call|>", "<|calls|>")
        for splitter, own in (("flint", tokens), ("gpt-2", [token for token in tokens if token not in of_harmony])):
            vocabulary = self.vocabulary(splitter, own)
            filling = {getattr(LLAMA, f"llama_vocab_fim_{role}")(vocabulary) for role in ("pad", "rep", "sep")}
            size = LLAMA.llama_vocab_n_tokens(vocabulary)
            theirs = {token for token in range(size) if LLAMA.llama_vocab_is_eog(vocabulary, token)} - filling
            header = self.ours()
            texts = header["values"]["tokenizer.ggml.tokens"]
            self.assertGreater(len(theirs), 20)
            self.assertEqual({texts[token] for token in header["end_tokens"]}, {texts[token] for token in theirs})

    def test_the_pre_tokenizers_that_add_a_begin_token(self):
        splitters = set(re.findall(r'tokenizer_pre == "([^"]+)"', VOCABULARY_SOURCE))
        self.assertGreater(len(splitters), 50)
        for splitter in sorted(splitters):
            theirs = LLAMA.llama_vocab_get_add_bos(self.vocabulary(splitter))
            with self.subTest(splitter):
                self.assertEqual(self.ours()["adds_bos"], theirs)


if __name__ == "__main__":
    unittest.main()
