"""What the endpoint is given: its settings and its requests, and their errors."""
