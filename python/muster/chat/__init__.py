"""Rules for chat templates, which the plugin, muster-lm-eval and the endpoint share. They need no lm-eval."""
