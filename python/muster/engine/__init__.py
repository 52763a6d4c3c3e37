"""The transformers engine. See docs/internals/transformers-engine.md."""
