"""How models write thinking and calls, and how their templates want conversations."""
