"""The rig of all tests in Python that run real processes (tests/README.md)."""
