"""Installations that download from PyPI, and the one that compiles everything. Only ./dev test install runs them."""

import os
import unittest

from tests.install.installed import ROOT, InstalledTest, only


class Pip(InstalledTest):
    def test_the_wheel_with_its_dependencies_and_lm_eval(self):
        bin_dir = self.pip_install(f"{only(os.environ['MUSTER_DIST'], '*.whl')}[lm-eval]")
        self.assert_runs_job(bin_dir)
        self.assert_reads_parquet(bin_dir)
        script = "import lm_eval.models, lm_eval.api.registry as r; print(r.get_model('muster').__name__)"
        self.assertEqual(self.call(bin_dir / "python", "-c", script).stdout, "MusterLM\n")
        self.assertEqual(self.call(bin_dir / "muster-lm-eval", "check").returncode, 0)
        self.assertEqual(self.call(bin_dir / "python", "-c", "import langdetect, math_verify").returncode, 0)

    def test_the_wheel_with_llama_cpp(self):
        self.assert_runs_gguf(self.pip_install(f"{only(os.environ['MUSTER_DIST'], '*.whl')}[gguf]"))

    def test_the_source_of_the_last_commit(self):
        bin_dir = self.pip_install(f"git+{ROOT.as_uri()}")
        self.assert_runs_job(bin_dir)
        self.assert_reads_parquet(bin_dir)


if __name__ == "__main__":
    unittest.main()
