"""Short and repeatable runs for `make test-all`, full ones with new seeds for `make long`, which
passes --full to pytest. A test that uses this module has the marker `scaled`."""

import os
import random

FULL_VARIABLE = "TANDEMQ_FULL"


def scaled(short, full):
    """Returns the duration, the count or the size that suits this run."""
    return full if os.environ.get(FULL_VARIABLE) else short


def seed():
    """Returns the seed for a test's random choices and prints it. TANDEMQ_SEED=n repeats a run."""
    chosen = int(os.environ.get("TANDEMQ_SEED", scaled(1, random.randrange(1 << 32))))
    print(f"\nTANDEMQ_SEED={chosen}")
    return chosen
