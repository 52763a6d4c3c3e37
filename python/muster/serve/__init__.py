"""`muster-serve`, the OpenAI-compatible endpoint of `muster serve`. See docs/guides/serve.md."""
