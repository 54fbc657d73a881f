"""The producer loop of the Python job queues."""

import os
import sys
import time
from collections.abc import Callable


def enqueue_all(enqueue: Callable[[int], object], first: str, end: str) -> None:
    """Retries each job until it is acknowledged."""
    number = int(first)
    while number < int(end):
        try:
            enqueue(number)
        except Exception as error:
            print(repr(error), file=sys.stderr)
            time.sleep(0.1)
        else:
            os.write(1, b"acknowledged %d\n" % number)
            number += 1
