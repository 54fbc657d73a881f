// Callers that share one ioredis connection send MULTI blocks. Prints the blocks per second.
//
// usage: node shared_connection.cjs PORT CALLERS SECONDS
const { Redis } = require("ioredis");

const [port, callers, seconds] = process.argv.slice(2).map(Number);
const redis = new Redis({ host: "127.0.0.1", port, retryStrategy: null });

async function rate(duration) {
  const start = performance.now();
  let blocks = 0;
  const call = async (_, caller) => {
    for (; performance.now() < start + 1000 * duration; blocks++) {
      const replies = await redis.multi().incr(`visits:${caller}`).expire(`visits:${caller}`, 3600).exec();
      for (const [error] of replies) if (error) throw error;
    }
  };
  await Promise.all(Array.from({ length: callers }, call));
  return (1000 * blocks) / (performance.now() - start);
}

async function main() {
  // The first run lets Node.js compile the library.
  await rate(seconds / 3);
  console.log(await rate(seconds));
  redis.disconnect();
}

main();
