"""Prompts with images. Only a job with the option `processor` imports Pillow."""
