"""Renders a model's chat template with transformers, which uses Jinja's sandbox, within limits on time and memory."""

import functools
import re
from typing import Any

from jinja2.exceptions import SecurityError

from lm_eval_muster.chat import Messages, render_prompt
from muster.tasks import process
from muster.tasks.errors import Code, TaskError, failures_of
from muster.tasks.progress import progress
from muster.tasks.request import Request, TokenizerSource
from muster.tasks.tokenizer_files import TokenizerFiles

# For one conversation, and again for each full _LENGTH_UNIT of its characters.
MAX_CPU_SECONDS = 3.0
_MAX_MEMORY_BYTES = 256 << 20
_LENGTH_UNIT = 1 << 20
_MAX_ADDED_CHARACTERS = 256 << 10
_STANDARD_TOKEN = re.compile(r"\b(?:bos|eos|unk|sep|pad|cls|mask)_token\b")
_RESERVED_ARGUMENTS = {"add_generation_prompt", "continue_final_message", "conversation", "messages", "tokenize"}


class ChatTemplate:
    """A function like `apply_chat_template` of lm-eval's models. Creating it checks that the template exists."""

    def __init__(self, request: Request) -> None:
        source, arguments = request.tokenizer, request.template_args
        self._subject = f"the chat template of {source.name}"
        self._notes: set[str] = set()
        if reserved := sorted(_RESERVED_ARGUMENTS & arguments.keys()):
            raise TaskError(Code.INVALID, f"chat_template_args cannot set {reserved[0]}; remove it")
        if request.stock_only and "chat_template" in arguments:
            raise TaskError(Code.UNSUPPORTED, "a coordinator renders only the model's own template", needs_client=True)
        text, tokens = self._read(request)
        if not text and request.template_name:
            raise TaskError(Code.INVALID, f"{source.name} has no chat template named '{request.template_name}'")
        if not text:
            raise TaskError(Code.INVALID, f"{source.name} has no chat template; remove --apply_chat_template")
        self.text = text
        self._arguments = {name: token for name, token in tokens.items() if token} | arguments | {"chat_template": text}

    def __call__(self, messages: Messages, add_generation_prompt: bool = True) -> str:
        renderer, quote = _renderer(), ""
        length = len(str(messages))
        units = 1 + length // _LENGTH_UNIT
        cpu_seconds, memory_bytes = MAX_CPU_SECONDS * units, _MAX_MEMORY_BYTES * units
        progress.report()
        try:
            with process.memory_limit(process.allocated_bytes() + memory_bytes), process.cpu_limit(cpu_seconds):
                prompt = render_prompt(renderer, messages, add_generation_prompt, self._arguments, self._notes.add)
        except process.OutOfTime:
            problem = f"did not finish within {cpu_seconds:g} s"
        except MemoryError:
            problem = f"needs more than {memory_bytes >> 20} MiB of memory"
        except SecurityError as error:
            problem, quote = "tries to reach Python objects", str(error)
        except Exception as error:
            problem, quote = "failed", str(error)
        else:
            if len(prompt) <= length + _MAX_ADDED_CHARACTERS:
                return prompt
            problem = f"adds more than {_MAX_ADDED_CHARACTERS} characters to a prompt"
        raise TaskError(Code.INVALID, f"{self._subject} {problem}", quote=quote)

    def take_notes(self) -> list[str]:
        """The notes on the prompts since the last call."""
        notes, self._notes = sorted(self._notes), set()
        if "strftime_now" in self.text:
            notes.append("the chat template reads the date, so its prompts can change from day to day")
        return notes

    def _read(self, request: Request) -> tuple[str, dict[str, Any]]:
        """The template and the special tokens."""
        name, text = request.template_name or "default", str(request.template_args.get("chat_template") or "")
        if not request.tokenizer.gguf_file:
            files = TokenizerFiles(request.tokenizer, hub_only=request.stock_only)
            if not text and not request.template_name and request.template_args.get("tools") is not None:
                text = files.template("tool_use")
            if not (text := text or files.template(name)):
                files.check_complete()
            tokens = files.special_tokens()
            if not tokens.get("pad_token"):  # lm-eval then chooses one.
                tokens.pop("pad_token", None)
            if tokens.keys() >= set(_STANDARD_TOKEN.findall(text)):  # Others are defaults of the tokenizer's class.
                return text, tokens
        if request.stock_only:
            message = f"{self._subject} needs the whole tokenizer, which a coordinator does not load"
            raise TaskError(Code.UNSUPPORTED, message, needs_client=True)
        tokenizer = _load_tokenizer(request.tokenizer)
        own = tokenizer.chat_template
        return text or (own if isinstance(own, dict) else {"default": own}).get(
            name
        ) or "", tokenizer.special_tokens_map


@functools.cache
def _renderer() -> Any:
    """A tokenizer without a vocabulary."""
    from transformers.tokenization_utils_base import PreTrainedTokenizerBase

    return PreTrainedTokenizerBase()


def _load_tokenizer(source: TokenizerSource) -> Any:
    if source.gguf_file:
        process.allow_torch()  # transformers reads GGUF only with it.
    with failures_of(f"loading the tokenizer of {source.name}"):
        from lm_eval.models.utils import configure_pad_token
        from transformers import AutoTokenizer

        options = {name: value for name, value in vars(source).items() if value and name != "name"}
        return configure_pad_token(AutoTokenizer.from_pretrained(source.name, trust_remote_code=False, **options))
