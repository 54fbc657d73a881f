"""Generators of random Redis commands, which redis_differential.py sends to covey and to Redis.

Each module defines `command(author)`, which returns one command line, or a list of lines that run
in order. It may define `normalize(words, reply)`, for replies in which Redis may choose the order
or the elements, or which depend on the time.
"""

import re
from typing import Any

NUMBER = re.compile(r"-?[0-9]+(\.[0-9]+)?(e[-+][0-9]+)?")


def with_parsed_doubles(reply: Any) -> Any:
    """Redis 7.0 writes a double with 17 digits, and covey, like Redis 7.2, with the fewest."""
    if isinstance(reply, list):
        return [with_parsed_doubles(x) for x in reply]
    if isinstance(reply, bytes) and NUMBER.fullmatch(reply.decode("latin-1")):
        return repr(float(reply)).encode()
    if isinstance(reply, str) and reply[:1] == "," and NUMBER.fullmatch(reply[1:]):
        return "," + repr(float(reply[1:]))
    return reply
