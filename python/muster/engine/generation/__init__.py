"""Generating text, and checking text that another machine generated."""
