"""Random geo commands."""

from typing import Any

from tests.harness.redis_commands import with_parsed_doubles
from tests.harness.redis_differential import Author, Line

KEYS = ["g1", "g1", "g1", "g2", "g2", "absent", "text"]
# Members gather around these: a city, the origin, the date line and both edges of the map.
CENTRES = [(13.4, 52.5), (0.0, 0.0), (179.99, -16.8), (-40.0, 84.0), (100.0, -70.0)]
EDGES = {"east": ["180", "10"], "west": ["-180", "-11"], "north": ["7", "85.05112878"]}
EDGES |= {"south": ["-8", "-85.05112878"], "origin": ["0", "0"]}
METRES = {"m": 1, "KM": 1000, "ft": 0.3048, "mi": 1609.34}


def rarely(a: Author, usual: Line, *others: Line) -> Line:
    return a.draw.choice(others) if a.draw.random() < 0.04 else usual


def position(a: Author) -> Line:
    """Never the same twice, because the order of equal distances is open."""
    longitude, latitude = a.one(*CENTRES)
    spread = 10 ** a.draw.uniform(-2, 2)
    longitude = (longitude + a.draw.uniform(-spread, spread) + 180) % 360 - 180
    latitude = (latitude + a.draw.uniform(-spread, spread) + 85) % 170 - 85
    return [repr(longitude), repr(latitude)]


def any_position(a: Author) -> Line:
    return rarely(a, position(a), ["181", "0"], ["0", "-86"], ["x", "1"], ["1", "inf"])


def member(a: Author) -> str:
    return a.draw.choice(list(EDGES)) if a.draw.random() < 0.1 else str(a.draw.randrange(400))


def add(a: Author) -> Line:
    key = a.one("g1", "g1", "g2", "text")
    names = [member(a) for _ in range(a.one(1, 2, 60))]
    place = any_position if len(names) < 3 else position
    places = [word for name in names for word in (*(EDGES.get(name) or place(a)), name)]
    options = a.maybe([], ["NX"], ["xx"], ["CH"], ["XX", "ch"], ["NX", "XX"])
    return ["GEOADD", key, *options, *rarely(a, places, [*places, "1"], ["ch", "ch", "ch"])]


def lengths(a: Author, count: int) -> Line:
    unit = a.one(*METRES)
    sizes = [repr(10 ** a.draw.uniform(2, 7.6) / METRES[unit]) for _ in range(count)]
    odd = [["0"], ["-1"], ["x"], ["inf"], ["1e-300"]]
    return [*(rarely(a, [size], *odd)[0] for size in sizes), *rarely(a, [unit], ["yd"])]


def search_options(a: Author, stores: bool) -> Line:
    count = ["COUNT", *rarely(a, [a.one("1", "3", "50")], ["0"], ["x"])]
    options = a.maybe(["ASC"], ["desc"]) + a.maybe([], count, [*count, "ANY"])
    details = a.maybe(["WITHDIST"]) + a.maybe(["withhash"]) + a.maybe(["WITHCOORD"])
    options += rarely(a, [], details) if stores else details
    wrong = [["ANY"], ["no"], ["COUNT"], ["STOREDIST"], ["STORE", "out"], ["FROMMEMBER", "1"]]
    return options + rarely(a, [], *wrong, ["BYBOX", "1", "1", "m"], ["BYRADIUS", "1", "m"])


def search(a: Author) -> list[Line]:
    key, stores = a.one(*KEYS), a.one(False, False, True)
    at = a.one(any_position(a), any_position(a), [member(a)], [member(a)])
    options = search_options(a, stores)
    if a.one(False, True):
        name = "GEORADIUS" + "BYMEMBER" * (len(at) == 1) + ("" if stores else a.one("", "_RO"))
        store = [a.one("STORE", "storedist"), "out"] * stores
        line = [name, key, *at, *lengths(a, 1), *store, *options]
    else:
        centre = ["FROMMEMBER" if len(at) == 1 else "FROMLONLAT", *at]
        shape = a.one(["BYRADIUS", *lengths(a, 1)], ["bybox", *lengths(a, 2)])
        start = ["GEOSEARCHSTORE", "out", key] if stores else ["GEOSEARCH", key]
        options += a.maybe(["STOREDIST"]) * stores
        line = [*start, *rarely(a, centre, []), *rarely(a, shape, []), *options]
    return [line, ["ZRANGE", "out", "0", "-1", "WITHSCORES"]] if stores else [line]


def command(a: Author) -> Any:
    key = a.one(*KEYS)
    unit = a.maybe(*([name] for name in METRES), ["yd"], ["m", "m"])
    others = [
        [a.one("GEOPOS", "GEOHASH"), key, *(member(a) for _ in range(a.draw.randrange(4)))],
        ["GEODIST", key, member(a), member(a), *unit],
        a.one(["SET", "text", "x"], ["ZSCORE", key, member(a)], ["ZPOPMIN", "g2", "40"]),
    ]
    return a.one(add(a), search(a), search(a), search(a), a.one(*others))


def normalize(words: Line, reply: Any) -> Any:
    return with_parsed_doubles(reply) if words[0].startswith("Z") else reply
