"""Loads the tokenizer and the chat templates of the model that the pool has pinned."""

from dataclasses import replace
from typing import Any

from muster.chat.gguf_tokenizer import build_gguf_tokenizer
from muster.serve.inputs.errors import ApiError
from muster.serve.inputs.images import PLACE
from muster.serve.inputs.settings import Json, ModelSettings
from muster.tasks.errors import failures_of
from muster.tasks.request import Request, TokenizerSource
from muster.tasks.template import ChatTemplate
from muster.tasks.tokenizer_files import TokenizerFiles

# As in the engines, for a model whose configuration has no length.
_DEFAULT_CONTEXT_TOKENS = 2048
_UNLIMITED_TOKENS = int(1e30)  # A tokenizer's model_max_length if it has none.


class ModelFiles:
    """`pin` is the `model` of the line `accepted` (docs/reference/ask.md).

    With the further key `endpoint_adds_bos`, the job's add_bos_token=False is not the user's choice.
    Creating it may raise TaskError.
    """

    def __init__(self, settings: ModelSettings, pin: Json) -> None:
        self._settings = settings
        self._adds_bos_here = bool(pin.get("endpoint_adds_bos"))
        self._add_bos_token = None if self._adds_bos_here else pin.get("add_bos_token")
        model = _source(pin, pin.get("subfolder") or "", pin.get("gguf_file") or "")
        self._model = TokenizerSource() if model.gguf_file else model
        self._source = _source(pin["tokenizer"]) if pin.get("tokenizer") else model
        self.tokenizer = self._load_tokenizer()
        self._adds_tokens = pin.get("add_bos_token") is not False and bool(self.tokenizer.encode(""))
        self.context_tokens: int = pin.get("max_length") or self._context_tokens(model)

    def chat_template(self, with_tools: bool) -> ChatTemplate | None:
        """None if the model has none. A model may have a separate template for conversations with tools."""
        arguments, own = self._settings.template_arguments, self.tokenizer.chat_template
        request = Request(tokenizer=self._source, model=self._model, template_args=arguments)
        if self._settings.images:
            return ChatTemplate(replace(request, has_images=True), self.tokenizer, PLACE)
        if not (own or arguments.get("chat_template")):
            return None
        name = "tool_use" if with_tools and isinstance(own, dict) and "tool_use" in own else ""
        return ChatTemplate(replace(request, template_name=name), self.tokenizer)

    def max_new_tokens(self) -> int:
        """The model's own limit for a text, or 0."""
        return TokenizerFiles(self._model, hub_only=False).max_new_tokens() if self._model.name else 0

    def recommended_sampling(self) -> dict[str, float]:
        """The settings in a GGUF file, which do not apply by themselves."""
        gguf = TokenizerFiles(self._source, hub_only=False).gguf if self._source.gguf_file else None
        return gguf.recommended_sampling if gguf else {}

    def count_tokens(self, prompt: str) -> int:
        """By the engines' rule. They replace an empty prompt with one token."""
        return len(self._encode(prompt)) or 1

    def room_after(self, prompt_tokens: int) -> int:
        """The tokens that a reply may have. llama.cpp may count more in the prompt, so a GGUF file gets a margin."""
        room = self.context_tokens - prompt_tokens
        return room - min(prompt_tokens // 8 + 8, room // 2) if self._source.gguf_file else room

    def adds_tokens_to(self, prompt: str) -> bool:
        begin = self.tokenizer.bos_token
        return self._adds_tokens and not (begin and prompt.startswith(begin))

    def with_bos(self, prompt: str) -> tuple[str, bool]:
        """Writes the BOS token in place of the engines. Also returns whether that gives the tokenizer's own ids."""
        begin = self.tokenizer.bos_token
        if not self._adds_bos_here or prompt.startswith(begin):
            return prompt, True
        ids = self.tokenizer.encode(prompt)
        # SentencePiece may put a space before a text, but not after a special token.
        exact = next((text for text in (begin + prompt, f"{begin} {prompt}") if self._encode(text) == ids), None)
        return exact or begin + prompt, exact is not None

    def text_of(self, ids: list[int]) -> str:
        """A prompt that the engines encode as these tokens, apart from any that they add. Raises ApiError."""
        if max(ids) >= len(self.tokenizer):
            raise ApiError(f"the token ids in 'prompt' must be below {len(self.tokenizer)}", "prompt")
        whole, rest = (self.tokenizer.decode(part, clean_up_tokenization_spaces=False) for part in (ids, ids[1:]))
        for text in (whole, self.with_bos(rest)[0]):  # SentencePiece decodes a space after the BOS token.
            if self._encode(text) == ids:
                return str(text)
        if self.tokenizer.encode(whole, add_special_tokens=False) == ids:
            return str(whole)
        message = "the pool takes text, and the token ids in 'prompt' are not how this model's tokenizer encodes theirs"
        raise ApiError(f"{message}; send text, or use the model's tokenizer", "prompt")

    def _encode(self, prompt: str) -> list[int]:
        return list(self.tokenizer.encode(prompt, add_special_tokens=self.adds_tokens_to(prompt)))

    def _load_tokenizer(self) -> Any:
        source = self._source
        options: Json = {"revision": source.revision or None, "subfolder": source.subfolder}
        if self._add_bos_token is not None:
            options["add_bos_token"] = self._add_bos_token
        with failures_of(f"loading the tokenizer of {source.name}"):
            if source.gguf_file and (gguf := TokenizerFiles(source, hub_only=False).gguf):
                return build_gguf_tokenizer(gguf, source.name, self._add_bos_token)
            from transformers import AutoTokenizer

            return AutoTokenizer.from_pretrained(source.name, trust_remote_code=False, **options)

    def _context_tokens(self, model: TokenizerSource) -> int:
        """As the engines find it. config.json may omit a length that is the default of its family."""
        if model.gguf_file:
            return TokenizerFiles(model, hub_only=False).context_length() or _DEFAULT_CONTEXT_TOKENS
        with failures_of(f"reading the configuration of {model.name}"):
            from transformers import AutoConfig

            options = {"revision": model.revision or None, "subfolder": model.subfolder}
            config = AutoConfig.from_pretrained(model.name, trust_remote_code=False, **options)
        config = getattr(config, "text_config", None) or config
        lengths = [getattr(config, name, None) for name in ("n_positions", "max_position_embeddings", "n_ctx")]
        lengths.append(self.tokenizer.model_max_length)
        return next((int(n) for n in lengths if n is not None and 0 < n < _UNLIMITED_TOKENS), _DEFAULT_CONTEXT_TOKENS)


def _source(part: Json, subfolder: str = "", gguf_file: str = "") -> TokenizerSource:
    """A repository that --share_weights has sent has no commit. Its revision has just been downloaded."""
    if part.get("path"):
        return TokenizerSource(part["path"], "", subfolder, gguf_file)
    return TokenizerSource(part["name"], part["commit"] or part["revision"] or "", subfolder, gguf_file)
