"""The Python parts of muster."""
