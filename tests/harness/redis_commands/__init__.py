"""Generators of random Redis commands, which redis_differential.py sends to covey and to Redis.

Each module defines `command(author)`, which returns one command line, or a list of lines that run
in order. It may define `normalize(words, reply)`, for replies in which Redis may choose the order
or the elements, or which depend on the time.
"""
