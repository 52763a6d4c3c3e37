"""Runs muster-serve."""

from muster.serve.cli import main

raise SystemExit(main())
