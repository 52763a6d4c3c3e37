"""Runs muster-engine-vllm."""

from muster.vllm_engine.cli import main

main()
