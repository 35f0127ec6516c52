"""Runs the same commands and requests against two releases, and compares the results. same_commands.py has the tests."""
