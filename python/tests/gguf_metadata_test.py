"""The header and the tokenizer of a GGUF file whose architecture transformers does not know."""

from pathlib import Path

import gguf
import pytest

from muster.chat.gguf_metadata import GgufError, GgufMetadata, GgufSource, read_gguf_metadata
from muster.chat.gguf_tokenizer import build_gguf_tokenizer

BEGIN = "<begin\N{LOWER ONE EIGHTH BLOCK}text>"  # Like DeepSeek's, it is outside the alphabet of byte-level BPE.


def write_header(path: Path, kind: str = "gpt2", space: str = "Ġ") -> Path:
    writer = gguf.GGUFWriter(path, "invented")
    writer.add_context_length(77)
    writer.add_tokenizer_model(kind)
    writer.add_token_list(["<unk>", BEGIN, "<think>", space, "a", space + "a"])
    writer.add_token_types([2, 3, 4, 1, 1, 1])
    writer.add_token_merges([f"{space} a"])
    writer.add_bos_token_id(1)
    writer.add_float32("general.sampling.top_p", 0.95)
    writer.add_chat_template([{"name": "default", "template": "d"}, {"name": "tool_use", "template": "t"}])
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.close()
    return path


def read(path: Path) -> GgufMetadata:
    return read_gguf_metadata(GgufSource(str(path.parent), "", "", path.name), is_directory=True)


@pytest.mark.parametrize(("kind", "space", "ids"), [("gpt2", "Ġ", [2, 4, 5, 1]), ("llama", "▁", [1, 2, 5, 5, 1])])
def test_the_tokenizer_has_the_files_ids(kind: str, space: str, ids: list[int], tmp_path: Path) -> None:
    tokenizer = build_gguf_tokenizer(read(write_header(tmp_path / "m.gguf", kind, space)), "m")
    assert tokenizer.encode(f"<think>a a{BEGIN}") == ids
    assert tokenizer.decode([1, 2, 5], skip_special_tokens=True) == "<think> a"
    assert (len(tokenizer), tokenizer.chat_template) == (6, {"default": "d", "tool_use": "t"})
    assert read(tmp_path / "m.gguf").recommended_sampling == {"top_p": 0.95}


def test_a_cut_header_is_refused(tmp_path: Path) -> None:
    path = write_header(tmp_path / "m.gguf")
    whole = path.read_bytes()
    for size in range(4, len(whole), 97):
        path.write_bytes(whole[:size])
        with pytest.raises(GgufError, match="truncated"):
            read(path)


def test_a_tag_is_found_in_the_cache_when_offline(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HF_HUB_OFFLINE", "1")
    monkeypatch.setenv("HF_HUB_CACHE", str(tmp_path))
    repository, commit = tmp_path / "models--a--b", "c" * 40
    (snapshot := repository / "snapshots" / commit).mkdir(parents=True)
    (repository / "refs").mkdir()
    (repository / "refs/main").write_text(commit)
    write_header(snapshot / "m-F16.gguf")
    for other in ("m-UD-F16.gguf", "dflash-m-F16.gguf", "m-BF16.gguf", "mmproj-F16.gguf"):
        (snapshot / other).touch()
    found = read_gguf_metadata(GgufSource("a/b", "", "", ":f16"), is_directory=False)
    assert (found.commit, found.context_length) == (commit, 77)
    with pytest.raises(GgufError, match="no GGUF file for Q8_0"):
        read_gguf_metadata(GgufSource("a/b", "", "", ":Q8_0"), is_directory=False)
