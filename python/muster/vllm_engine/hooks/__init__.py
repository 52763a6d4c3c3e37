"""The classes that vLLM loads into its scheduler and its workers."""
