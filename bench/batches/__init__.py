"""Generation on stand-ins for GPUs, in a pool and in fixed shards. bench/scale.py runs it."""
