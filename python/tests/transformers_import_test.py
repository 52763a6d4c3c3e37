"""conftest.py imports transformers as the engine does."""

import transformers.models
from transformers.utils import import_utils


def test_the_models_export_what_a_scan_of_their_own_finds():
    file = transformers.models.__file__
    found = import_utils.define_import_structure.__wrapped__(file)
    names = {name for modules in found.values() for exports in modules.values() for name in exports}
    assert "LlamaForCausalLM" in names
    assert names == {name for exports in transformers.models._import_structure.values() for name in exports}
