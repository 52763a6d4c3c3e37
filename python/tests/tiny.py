"""Tiny random models, a tokenizer of one token per byte, and the slow, obvious way to score."""

import json
import os
import string
import sys
from pathlib import Path

import gguf
import tokenizers
import torch
import transformers

from muster.engine.base.options import Options
from muster.engine.engine import Engine
from muster.engine.generation.choice import Choice
from muster.engine.lease import Lease

ROOT = Path(__file__).parents[2]
MODELS = Path(os.environ.get("MUSTER_MODELS", ROOT / "build/models"))
BEGIN, END = 1, 2
WINDOW = 72  # Longer than the engine's probe.
QWEN_IMAGE = "<|vision_start|><|image_pad|><|vision_end|>"

# Each is applied to the configurations that have a field of that name.
_SIZES = {
    260: "vocab_size vocab_size_per_layer_input",
    32: "hidden_size n_embd d_model word_embed_proj_dim attention_hidden_size lru_width",
    48: "intermediate_size ffn_dim n_inner ffn_hidden_size dff intermediate_size_mlp dense_intermediate_size",
    16: "moe_intermediate_size shared_expert_intermediate_size shared_intermediate_size kv_lora_rank q_lora_rank "
    "moe_shared_expert_intermediate_size mamba_chunk_size chunk_size",
    8: "head_dim global_head_dim v_head_dim qk_nope_head_dim qk_rope_head_dim linear_key_head_dim "
    "linear_value_head_dim state_size ssm_state_size mamba_d_state hidden_size_per_layer_input kv_channels",
    4: "num_attention_heads n_head n_heads num_heads attention_heads num_experts num_local_experts n_routed_experts "
    "moe_num_experts linear_num_value_heads rotary_dim mamba_n_heads",
    2: "num_hidden_layers n_layer n_layers num_layers num_key_value_heads num_experts_per_tok moe_k "
    "linear_num_key_heads full_attention_interval",
    1: "n_group topk_group n_groups mamba_n_groups first_k_dense_replace",
    512: "max_position_embeddings n_positions max_seq_len context_length",
    WINDOW: "sliding_window window_size attention_chunk_size attention_window_size",
}
_FIELDS = {name: size for size, names in _SIZES.items() for name in names.split()}
_FIELDS |= {"pad_token_id": 0, "bos_token_id": BEGIN, "eos_token_id": END}


def config(model_type, **fields):
    kind = transformers.CONFIG_MAPPING[model_type]
    known = getattr(kind, "__dataclass_fields__", None) or vars(kind())  # transformers 4 has no dataclasses.
    return kind(**{name: size for name, size in _FIELDS.items() if name in known} | fields)


def model(model_type, auto_class=transformers.AutoModelForCausalLM, **fields):
    return from_config(config(model_type, **fields), auto_class)


def from_config(configuration, auto_class=transformers.AutoModelForCausalLM):
    """The weights are large enough for a wrong mask or position to change the scores."""
    torch.manual_seed(0)
    made = auto_class.from_config(configuration).eval()
    with torch.no_grad():
        for parameter in made.parameters():
            parameter.add_(0.15 * torch.randn_like(parameter))
    return made


def tokenizer():
    names = ["<pad>", "<s>", "</s>", "<unk>", *sorted(tokenizers.pre_tokenizers.ByteLevel.alphabet())]
    made = tokenizers.Tokenizer(tokenizers.models.BPE({name: index for index, name in enumerate(names)}, []))
    made.pre_tokenizer = tokenizers.pre_tokenizers.ByteLevel(add_prefix_space=False)
    made.decoder = tokenizers.decoders.ByteLevel()
    made.post_processor = tokenizers.processors.TemplateProcessing(single="<s> $A", special_tokens=[("<s>", BEGIN)])
    return transformers.PreTrainedTokenizerFast(
        tokenizer_object=made, bos_token="<s>", eos_token="</s>", pad_token="<pad>", unk_token="<unk>"
    )


def save(made, directory, **arguments):
    made.save_pretrained(directory, **arguments)
    tokenizer().save_pretrained(directory)
    return directory


def vision_tokenizer(**named):
    """Has further special tokens, such as image_token="<image>"."""
    made = tokenizer()
    made.add_special_tokens({"additional_special_tokens": list(named.values())})
    return transformers.PreTrainedTokenizerFast(
        tokenizer_object=made.backend_tokenizer, extra_special_tokens=named, **made.special_tokens_map
    )


def chat_template(placeholder):
    return (
        "{% for message in messages %}{{ message.role }}: {% if message.content is string %}{{ message.content }}"
        "{% else %}{% for part in message.content %}{% if part.type == 'text' %}{{ part.text }}{% else %}"
        + placeholder
        + "{% endif %}{% endfor %}{% endif %}{{ '\\n' }}{% endfor %}{% if add_generation_prompt %}assistant:{% endif %}"
    )


def qwen_vision(model_type, text, vision):
    """A model of Qwen's families and its processor. An image becomes 4 to 16 tokens."""
    names = {"image": "image_pad", "video": "video_pad", "vision_start": "vision_start", "vision_end": "vision_end"}
    words = vision_tokenizer(**{f"{role}_token": f"<|{name}|>" for role, name in names.items()})
    words.chat_template = chat_template(QWEN_IMAGE)
    rope = {"rope_type": "default", "rope_theta": 100.0, "mrope_section": [2, 1, 1], "partial_rotary_factor": 1.0}
    sizes = {"depth": 2, "hidden_size": 32, "intermediate_size": 48, "num_heads": 4, "out_hidden_size": 32}
    configuration = transformers.CONFIG_MAPPING[model_type](
        text_config=config(f"{model_type}_text", vocab_size=len(words), rope_parameters=rope, **text),
        vision_config=sizes | {"patch_size": 4} | vision,
        **{f"{role}_token_id": words.convert_tokens_to_ids(f"<|{name}|>") for role, name in names.items()},
    )
    images = transformers.Qwen2VLImageProcessorPil(patch_size=4, size={"shortest_edge": 256, "longest_edge": 1024})
    videos = (transformers.Qwen2VLVideoProcessor if "qwen2" in model_type else transformers.Qwen3VLVideoProcessor)()
    processor = transformers.PROCESSOR_MAPPING[type(configuration)](
        images, words, videos, chat_template=words.chat_template
    )
    return from_config(configuration, transformers.AutoModelForImageTextToText), processor


def save_vision_model(directory):
    """Writes a Qwen3.5 that reads images, with the files of a checkpoint on the Hub. Its texts are lower-case letters.

    From a shell: build/deps/transformers/bin/python python/tests/tiny.py DIRECTORY
    """
    layers = {"layer_types": ["linear_attention", "full_attention"], "max_position_embeddings": 4096}
    made, processor = qwen_vision("qwen3_5", layers, {"num_position_embeddings": 16})
    letters = processor.tokenizer.convert_tokens_to_ids(list(string.ascii_lowercase))
    with torch.no_grad():
        made.lm_head.weight[[token for token in range(len(processor.tokenizer)) if token not in letters]] = 0
        made.model.language_model.layers[1].self_attn.o_proj.weight *= 8  # So that the image decides the text.
    for part in (made, processor.tokenizer, processor.image_processor, processor.video_processor):
        part.save_pretrained(directory)
    edit_json(Path(directory, "preprocessor_config.json"), processor_class=type(processor).__name__)
    return directory


def write_gguf(made, path):
    config, vocabulary = made.config, tokenizer().get_vocab()
    writer = gguf.GGUFWriter(path, "qwen2")
    writer.add_context_length(config.max_position_embeddings)
    writer.add_block_count(config.num_hidden_layers)
    writer.add_embedding_length(config.hidden_size)
    writer.add_feed_forward_length(config.intermediate_size)
    writer.add_head_count(config.num_attention_heads)
    writer.add_head_count_kv(config.num_key_value_heads)
    writer.add_layer_norm_rms_eps(config.rms_norm_eps)
    writer.add_rope_freq_base(config.rope_parameters["rope_theta"])
    writer.add_tokenizer_model("gpt2")
    writer.add_token_list([*sorted(vocabulary, key=vocabulary.get), "th"])
    writer.add_token_types([3] * 4 + [1] * (len(vocabulary) - 3))
    writer.add_token_merges(["t h"])
    writer.add_bos_token_id(BEGIN)
    writer.add_eos_token_id(END)
    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.QWEN2, config.num_hidden_layers)
    for name, tensor in made.state_dict().items():
        writer.add_tensor(names.get_name(name, (".weight", ".bias")), tensor.numpy())
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


def edit_json(path, **fields):
    path.write_text(json.dumps(json.loads(path.read_text()) | fields))


def load(directory, **options):
    return Engine(Options(directory, **{"device": "cpu", "threads": 1} | options))


def set_pass_size(engine, tokens):
    engine.batch_tokens.maximum = tokens
    engine.batch_tokens.reset()


def watch_inputs(engine, react=lambda ids: None):
    """Returns a list that collects the input of each forward pass. The checks that run only once come first."""
    inputs = []

    def record(module, arguments):
        react(arguments[0])
        inputs.append(arguments[0])

    engine.tolerance()
    assert engine._probe.allows_padding and engine._probe.allows_fork and engine._probe.allows_cache_of(500)
    engine._network.embeddings.register_forward_pre_hook(record)
    return inputs


def assert_text_equals_plain(engine, made, request, answer):
    """Each token and its log-probability are those of one forward pass over the whole text."""
    prompt, tokens = engine.tasks(request)[0].tokens, answer.token_ids
    with torch.no_grad():
        logits = made(torch.tensor([prompt + tokens[:-1]]), use_cache=False).logits[0, -len(tokens) :].double()
    for at, token in enumerate(tokens):
        assert abs(answer.logprobs[at] - logits[at].log_softmax(-1)[token]) < 1e-3, (request, at)
        assert Choice(request.decoding, logits[at].numpy(), len(request.prefix) + at, ()).allows(token, 1e-3)


def answers(engine, items):
    """The outcome of each item, a list of requests."""
    lease, found = Lease(dict(enumerate(items))), {}
    while not lease.is_finished:
        found |= {answer.item: answer.outcome for answer in lease.step(engine)}
    return [found[item] for item in range(len(items))]


def results(engine, requests):
    (outcome,) = answers(engine, [requests])
    if isinstance(outcome, Exception):
        raise outcome
    return outcome


def plain_score(made, encode, request):
    """The log-likelihood, greedy flag, token count and margin from one forward pass with all logits."""
    whole, start = encode(request.context + request.continuation), len(encode(request.context))
    with torch.no_grad():
        logits = made(input_ids=torch.tensor([whole[:-1]]), use_cache=False).logits[0, start - len(whole) :].double()
    targets = torch.tensor(whole[start:])[:, None]
    best = logits.topk(2).values
    greedy = bool((logits.argmax(-1) == targets[:, 0]).all())
    margin = (best[:, 0] - best[:, 1]).min() if greedy else (best[:, :1] - logits.gather(1, targets)).max()
    return logits.log_softmax(-1).gather(1, targets).sum().item(), greedy, len(targets), margin.item()


def assert_equals_plain(engine, made, requests, tolerance=1e-4):
    for request, score in zip(requests, results(engine, requests), strict=True):
        loglikelihood, greedy, tokens, margin = plain_score(made, engine.description.tokenizer.encode, request)
        assert (score.is_greedy, score.tokens) == (greedy, tokens), request
        assert abs(score.loglikelihood - loglikelihood) <= tolerance * (1 + tokens), request
        assert abs(score.margin - margin) <= 10 * tolerance, request


if __name__ == "__main__":
    save_vision_model(Path(sys.argv[1]))
