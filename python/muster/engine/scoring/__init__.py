"""Computes log-likelihoods of token sequences, sharing work where the architecture allows it."""
