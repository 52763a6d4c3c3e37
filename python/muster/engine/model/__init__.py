"""Reads a model directory: its checks, digest, configuration, tokenizer and weights."""
