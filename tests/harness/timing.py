"""Rules for time and size in tests that run real processes.

A test asserts safety and order. The only time limit that may fail it is DEADLINE, which detects a hang. A latency or
throughput target is reported with `figure`, and the bench's section `targets` collects those lines.
"""
import json
import os

DEADLINE = 120.0  # seconds, for any one step
SOAK = os.environ.get("HOLDFAST_SOAK") == "1"  # run at full size, including the parts that the gate leaves out
QUIET = os.environ.get("HOLDFAST_QUIET_MACHINE") == "1"  # nothing else runs, so a test may measure more


def sized(gate, soak):
    """Selects a count, size or list of cases for the current run."""
    return soak if SOAK else gate


def figure(name, value, *, at_most=None, at_least=None, unit="s"):
    """Reports a measurement beside its target. A missed target does not fail the test."""
    line = {"name": name, "value": value, "unit": unit, "at_most": at_most, "at_least": at_least}
    print(f"figure: {json.dumps(line)}", flush=True)
