"""Runs the engine as `python -m muster.engine`."""

from muster.engine.cli import main

main()
