"""What runs on a node that --ssh or --ray has borrowed, besides the engines."""
