"""channels_redis: direct and group messages between channel layers on three nodes."""

import asyncio
import sys

from channels_redis.core import RedisChannelLayer


async def chat(urls: tuple[str, ...]) -> None:
    layers = [RedisChannelLayer(hosts=[url]) for url in urls]
    members = [(layer, await layer.new_channel()) for layer in layers]
    for layer, channel in members:
        await layer.group_add("chat", channel)
    for number in range(20):
        message = {"type": "chat.message", "number": number}
        receivers = [asyncio.create_task(layer.receive(channel)) for layer, channel in members]
        await layers[number % 3].group_send("chat", message)
        assert await asyncio.gather(*receivers) == [message] * 3

    layer, channel = members[2]
    await layers[0].group_discard("chat", channel)
    await layers[1].group_send("chat", {"type": "missed"})
    await layers[1].send(channel, {"type": "direct"})
    assert await layer.receive(channel) == {"type": "direct"}
    await layers[0].flush()


def scenario(*urls: str) -> None:
    asyncio.run(chat(urls))


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
