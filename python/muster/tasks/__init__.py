"""`muster-lm-eval`, which builds and scores lm-eval's tasks. See docs/internals/task-protocol.md."""
