// Concurrency and waiting for the scenarios. The test that runs a scenario limits its time.
import { setTimeout as sleep } from "node:timers/promises";

export const range = (n) => Array.from({ length: n }, (_, i) => i);

/** Runs work(0) to work(n - 1) concurrently. */
export const each = (n, work) => Promise.all(range(n).map((i) => work(i)));

export async function until(condition) {
  while (!(await condition())) await sleep(20);
}

/** Runs n short tasks through guard(i, task), and returns how many overlapped at most. */
export async function peakConcurrency(n, guard) {
  let running = 0;
  let peak = 0;
  await each(n, (i) =>
    guard(i, async () => {
      peak = Math.max(peak, ++running);
      await sleep(20);
      --running;
    }),
  );
  return peak;
}
