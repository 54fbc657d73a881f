// Repeats a check while the test kills and starts nodes. See `rounds` in tests/harness/apps.py.
import { writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const ROUND_MS = 10_000;

/** Calls check(n, until) for ever. Its `until` gives up when the round's time is over. */
export async function repeat(check) {
  for (let n = 0; ; ++n) {
    const signal = AbortSignal.timeout(ROUND_MS);
    let awaited = "a reply";
    const until = async (condition) => {
      awaited = condition;
      while (!(await condition())) await sleep(20, null, { signal });
      awaited = "a reply";
    };
    const late = new Promise((_, reject) => (signal.onabort = () => reject(new Error(`waited for ${awaited}`))));
    try {
      await Promise.race([check(n, until), late]);
      writeSync(1, `acknowledged ${n}\n`);
    } catch (error) {
      writeSync(1, `round ${n} failed: ${error}\n`);
    }
    await sleep(200);
  }
}
