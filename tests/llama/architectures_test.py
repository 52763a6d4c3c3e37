"""The engine against one plain sequence in libllama, on a random model of each of llama.cpp's test architectures."""
# ctest: LABELS long

import subprocess
import tempfile
import unittest
from pathlib import Path

import gguf

from tests.llama.engine import Engine, generate
from tests.llama.engine_test import letters
from tests.llama.linking import HERE, SOURCE, compile_with_llama

TOKEN_LETTERS = 5  # The models' tokenizer makes a token of every five letters.
TOLERANCE = 2e-3  # In nats per token.
REFUSED = {
    "cogvlm-dense": "the logits of the wrong tokens",
    **dict.fromkeys(("deepseek4-moe", "deepseek41-moe", "minimax-m3-moe"), "a whole KV cache for each sequence"),
    **dict.fromkeys(("dream-dense", "llada-dense", "llada-moe-moe", "rnd1-moe"), "does not predict the next token"),
}
# Only the part of llama.cpp's test that writes its models. The rest needs a library that takes minutes to compile.
WRITER = """
#define main unused_main
#include "test-llama-archs.cpp"
#undef main
int common_log_get_verbosity(ggml_log_level) { return 1; }
int common_log_get_verbosity_thold() { return -1; }
common_log* common_log_main() { return nullptr; }
void common_log_add(common_log*, ggml_log_level, const char*, ...) {}
int main(int, char** argv) {
  llama_backend_init();
  init_normal_pool(1, 0.1f);
  return save_models("", 1, 0.1f, 0, argv[1]);
}
"""


def text(seed, tokens):
    return letters(seed, TOKEN_LETTERS * tokens)


def questions(seeds):
    """Their common prefix is longer than the models' sliding windows."""
    choices = (text(7, 1), text(7, 3), text(8, 4))
    return [(text(0, 40) + text(seed, 9), choice) for seed in seeds for choice in choices]


def sharpen(path):
    """With the small random weights of its norms, a model would hardly depend on earlier tokens."""
    for tensor in gguf.GGUFReader(path, "r+").tensors:
        if "norm" in tensor.name and tensor.name.endswith(".weight"):
            # Gemma 4 does not scale its attention, so that would amplify rounding errors.
            is_unscaled = path.name.startswith("gemma4") and "attn_q_norm" in tensor.name
            tensor.data[...] = 0.1 if is_unscaled else 1 + tensor.data


class Architectures(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.reference = compile_with_llama(HERE / "plain_sequence.c", self.folder / "plain_sequence")

    def write_models(self):
        """They take 1.3 GB."""
        source = self.folder / "writer.cpp"
        source.write_text(WRITER)
        flags = ["-std=c++17", "-w", "-ffunction-sections", "-Wl,--gc-sections", "-lstdc++"]
        flags += [f"-I{SOURCE / folder}" for folder in ("common", "tests", "vendor")]
        writer = compile_with_llama(source, self.folder / "writer", *flags)
        subprocess.run([writer, self.folder], capture_output=True, check=True)
        return sorted(self.folder.glob("*.gguf"))

    def plain_logprobs(self, model, lines):
        command = [self.reference, model]
        done = subprocess.run(command, input="\n".join(lines), capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr[-500:])
        return [list(map(float, line.split())) for line in done.stdout.splitlines()]

    def compare(self, model, engine):
        """The second call resumes the prefix of the first. The texts fork, and end at different steps."""
        pairs = questions([1, 2]) + questions([3])
        scores = engine.ask(pairs[:6]) + engine.ask(pairs[6:])
        prompts = [generate(text(0, 30) + text(n // 2, 5), 6 + n, do_sample=True, noise_seed=n) for n in range(4)]
        texts = engine.ask(prompts)
        lines = [context + choice for context, choice in pairs]
        for prompt, made in zip(prompts, texts, strict=True):
            lines.append(" ".join([prompt["context"], *map(str, made["token_ids"])]))
        ours = [(score[0], score[2]) for score in scores] + [(made["loglikelihood"], made["tokens"]) for made in texts]
        for (total, tokens), plain in zip(ours, self.plain_logprobs(model, lines), strict=True):
            self.assertAlmostEqual(total, sum(plain[-tokens:]), delta=TOLERANCE * tokens)

    def test_each_is_right_or_refused(self):
        models = self.write_models()
        self.assertGreater(len(models), 140)
        for model in models:
            sharpen(model)
            with self.subTest(model.stem), Engine(model) as engine:
                if reason := REFUSED.get(model.stem):
                    self.assertIn(reason, engine.ready.get("message", ""))
                else:
                    self.compare(model, engine)
            model.unlink()


if __name__ == "__main__":
    unittest.main()
